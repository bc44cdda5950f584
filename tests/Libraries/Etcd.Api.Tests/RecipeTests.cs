using Etcd.Api.Pipeline;
using Etcd.Api.Recipes;
using Etcd.Api.Tests.Support;
using Etcd.Archive.Forks;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Grpc.Server;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>Locks and elections as services. All their refusals have code 2.</summary>
public sealed class RecipeTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    private const string LockPath = "/v3lockpb.Lock/Lock";
    private const string UnlockPath = "/v3lockpb.Lock/Unlock";
    private const string CampaignPath = "/v3electionpb.Election/Campaign";
    private const string ProclaimPath = "/v3electionpb.Election/Proclaim";
    private const string LeaderPath = "/v3electionpb.Election/Leader";
    private const string ObservePath = "/v3electionpb.Election/Observe";
    private const string ResignPath = "/v3electionpb.Election/Resign";

    private ApiClient Client => fixture.Server.Client;

    [Fact]
    public async Task Lock_Free_IsTakenUnderTheLeasesKey()
    {
        long lease = await GrantAsync();
        LockResponse locked = await Client.CallAsync<LockResponse>(LockPath, new LockRequest { Name = Bytes("lock1"), Lease = lease });
        Assert.Equal($"lock1/{lease:x}", locked.Key.ToStringUtf8());
        Assert.Equal(lease, (await Client.CallAsync<RangeResponse>(RangePath, new RangeRequest { Key = locked.Key })).Kvs[0].Lease);
        // The same lease again: it has the lock already.
        Assert.Equal(locked.Key, (await Client.CallAsync<LockResponse>(LockPath, new LockRequest { Name = Bytes("lock1"), Lease = lease })).Key);
    }

    [Fact]
    public async Task Lock_ThreeWaiters_GetItInTurn()
    {
        LockResponse first = await Client.CallAsync<LockResponse>(LockPath, new LockRequest { Name = Bytes("lock2"), Lease = await GrantAsync() });
        Task<LockResponse> second = LockAsync("lock2");
        await WaitForKeysAsync("lock2/", 2);
        Task<LockResponse> third = LockAsync("lock2");
        await WaitForKeysAsync("lock2/", 3);
        Assert.False(second.IsCompleted || third.IsCompleted);
        await Client.CallAsync<UnlockResponse>(UnlockPath, new UnlockRequest { Key = first.Key });
        LockResponse next = await second;
        Assert.False(third.IsCompleted);
        await Client.CallAsync<UnlockResponse>(UnlockPath, new UnlockRequest { Key = next.Key });
        await third;
    }

    [Fact]
    public async Task Lock_HolderExpiresBehindAFence_IsNotHandedOn()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        var request = new LockRequest { Name = Bytes("lock") };
        LockResponse held = await server.Client.CallAsync<LockResponse>(LockPath, request);
        Task<GrpcStatus> waiting = server.Client.StatusAsync(LockPath, request);
        while (server.Member.Kv.KeyCount < 2)
            await Task.Yield();
        Task ProposeAsync(RequestKind kind, IMessage change) =>
            server.Member.ProposeAsync(kind, change.ToByteArray(), Identity.None, CancellationToken.None).AsTask();

        // They are queued together, so the fence is in the log before the short lease can end.
        await Task.WhenAll(
            ProposeAsync(RequestKind.LeaseGrant, new LeaseGrantRequest { ID = 1, TTL = 3 }),
            ProposeAsync(RequestKind.Put, new PutRequest { Key = held.Key, Lease = 1 }),
            ProposeAsync(RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = new FenceRoles(server.Member.ClusterId).Fenced("1") }));

        Assert.Equal(EtcdError.Fenced.Message, (await waiting).Message);
    }

    [Fact]
    public async Task Lock_WithoutLease_GetsOneOfSixtySeconds()
    {
        LockResponse locked = await Client.CallAsync<LockResponse>(LockPath, new LockRequest { Name = Bytes("lock3") });
        long lease = (await Client.CallAsync<RangeResponse>(RangePath, new RangeRequest { Key = locked.Key })).Kvs[0].Lease;
        LeaseTimeToLiveResponse alive = await Client.CallAsync<LeaseTimeToLiveResponse>("/etcdserverpb.Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = lease });
        Assert.Equal(60, alive.GrantedTTL);
    }

    /// <summary>A client repeats a call that has timed out, whose key is deleted meanwhile. The new key is behind another waiter's.
    /// </summary>
    [Fact]
    public async Task Lock_KeyIsDeletedAndCreatedAgainWhileItWaits_IsNotGranted()
    {
        (LockResponse holder, long lease) = (await LockAsync("again"), await GrantAsync());
        Task<GrpcStatus> waiting = Client.StatusAsync(LockPath, new LockRequest { Name = Bytes("again"), Lease = lease });
        await WaitForKeysAsync("again/", 2);
        await Client.CallAsync<DeleteRangeResponse>(DeletePath, Delete($"again/{lease:x}"));
        foreach (string key in new[] { "again/next", $"again/{lease:x}" })
            await Client.CallAsync<PutResponse>(PutPath, Put(key));

        await Client.CallAsync<UnlockResponse>(UnlockPath, new UnlockRequest { Key = holder.Key });

        Assert.Equal("mutex: session is expired", (await waiting).Message);
    }

    [Fact]
    public async Task Lock_GivenUp_LeavesTheQueue()
    {
        await Client.CallAsync<LockResponse>(LockPath, new LockRequest { Name = Bytes("lock4"), Lease = await GrantAsync() });
        GrpcStatus status = await Client.StatusWithinAsync(
            TimeSpan.FromMilliseconds(200), LockPath, new LockRequest { Name = Bytes("lock4"), Lease = await GrantAsync() });
        Assert.Equal(StatusCode.DeadlineExceeded, status.Code);
        await WaitForKeysAsync("lock4/", 1);
    }

    [Fact]
    public async Task Lock_UnknownLease_IsUnknownError() =>
        await Client.AssertRefusedAsync(
            new GrpcStatus(StatusCode.Unknown, "etcdserver: requested lease not found"), LockPath, new LockRequest { Name = Bytes("lock5"), Lease = 987_654 });

    [Fact]
    public async Task Unlock_MissingKey_IsOk() =>
        Assert.Equal(GrpcStatus.Ok, await Client.StatusAsync(UnlockPath, new UnlockRequest { Key = Bytes("lock6/none") }));

    [Fact]
    public async Task Election_LifeOfALeader()
    {
        await Client.AssertRefusedAsync(EtcdError.ElectionNoLeader, LeaderPath, new LeaderRequest { Name = Bytes("e1") });
        LeaderKey first = (await CampaignAsync("e1", "one")).Leader;
        Assert.Equal("one", await LeaderAsync("e1"));
        Task<CampaignResponse> waiting = CampaignAsync("e1", "two");
        await WaitForKeysAsync("e1/", 2);
        await Client.CallAsync<ProclaimResponse>(ProclaimPath, new ProclaimRequest { Leader = first, Value = Bytes("one again") });
        Assert.Equal("one again", await LeaderAsync("e1"));
        Assert.False(waiting.IsCompleted);
        await Client.CallAsync<ResignResponse>(ResignPath, new ResignRequest { Leader = first });
        LeaderKey second = (await waiting).Leader;
        Assert.Equal("two", await LeaderAsync("e1"));
        await Client.AssertRefusedAsync(EtcdError.ElectionNotLeader, ProclaimPath, new ProclaimRequest { Leader = first, Value = Bytes("late") });
        // Resigning twice, or after somebody else took over, changes nothing.
        await Client.CallAsync<ResignResponse>(ResignPath, new ResignRequest { Leader = first });
        Assert.Equal("two", await LeaderAsync("e1"));
        Assert.NotEqual(first.Rev, second.Rev);
    }

    [Fact]
    public async Task Campaign_SameLeaseNewValue_Proclaims()
    {
        long lease = await GrantAsync();
        CampaignResponse first = await Client.CallAsync<CampaignResponse>(CampaignPath, new CampaignRequest { Name = Bytes("e2"), Lease = lease, Value = Bytes("a") });
        CampaignResponse second = await Client.CallAsync<CampaignResponse>(CampaignPath, new CampaignRequest { Name = Bytes("e2"), Lease = lease, Value = Bytes("b") });
        Assert.Equal(first.Leader, second.Leader);
        Assert.Equal("b", await LeaderAsync("e2"));
    }

    [Theory]
    [InlineData(ProclaimPath)]
    [InlineData(ResignPath)]
    public async Task Election_WithoutLeaderKey_IsRefused(string path) =>
        await Client.AssertRefusedAsync(EtcdError.ElectionLeaderKeyMissing, path, new ProclaimRequest());

    [Fact]
    public async Task Observe_SeesEveryChange()
    {
        await using IStreamCall<IMessage, LeaderResponse> observing = await Client.OpenAsync<LeaderResponse>(ObservePath);
        await observing.WriteAsync(new LeaderRequest { Name = Bytes("e3") }, CancellationToken.None);
        await observing.CompleteWritesAsync();
        LeaderKey first = (await CampaignAsync("e3", "one")).Leader;
        Assert.Equal("one", await NextAsync(observing));
        Task<CampaignResponse> waiting = CampaignAsync("e3", "two");
        await WaitForKeysAsync("e3/", 2);
        foreach (string value in new[] { "1a", "1b", "1c" })
            await Client.CallAsync<ProclaimResponse>(ProclaimPath, new ProclaimRequest { Leader = first, Value = Bytes(value) });
        foreach (string value in new[] { "1a", "1b", "1c" })
            Assert.Equal(value, await NextAsync(observing));
        await Client.CallAsync<ResignResponse>(ResignPath, new ResignRequest { Leader = first });
        Assert.Equal("two", await NextAsync(observing));
        await Client.CallAsync<ResignResponse>(ResignPath, new ResignRequest { Leader = (await waiting).Leader });
        await CampaignAsync("e3", "three");
        Assert.Equal("three", await NextAsync(observing));
    }

    [Fact]
    public async Task LargeValues_AreShownWhole_AndWithoutTheFieldsOfARange()
    {
        string first = new('a', 300_000), second = new('b', 300_000);
        LeaderKey leader = (await CampaignAsync("large", first)).Leader;
        LeaderResponse shown = await Client.CallAsync<LeaderResponse>(LeaderPath, new LeaderRequest { Name = Bytes("large") });
        Assert.Equal(new LeaderResponse { Header = shown.Header, Kv = shown.Kv }.ToByteArray(), shown.ToByteArray());
        Assert.Equal(first, shown.Kv.Value.ToStringUtf8());

        await using IStreamCall<IMessage, LeaderResponse> observing = await Client.OpenAsync<LeaderResponse>(ObservePath);
        await observing.WriteAsync(new LeaderRequest { Name = Bytes("large") }, CancellationToken.None);
        await observing.CompleteWritesAsync();
        Assert.Equal(first, await NextAsync(observing));
        await Client.CallAsync<ProclaimResponse>(ProclaimPath, new ProclaimRequest { Leader = leader, Value = Bytes(second) });
        Assert.Equal(second, await NextAsync(observing));
    }

    [Fact]
    public async Task Campaign_LeaseEndsWhileItWaits_DoesNotWin()
    {
        CampaignResponse first = await CampaignAsync("expired", "first");
        var second = new CampaignRequest { Name = Bytes("expired"), Lease = await GrantAsync() };
        Task<GrpcStatus> waiting = Client.StatusAsync(CampaignPath, second);
        await WaitForKeysAsync("expired/", 2);

        foreach (long lease in (long[])[second.Lease, first.Leader.Lease])
            await Client.CallAsync<LeaseRevokeResponse>("/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = lease });

        Assert.Equal("election: not leader", (await waiting).Message);
    }

    [Fact]
    public async Task LeaseOfACall_RenewalFails_IsTriedAgain()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        (var clock, int renewals) = (new FakeTimeProvider(), 0);
        IMember leaderless = InterceptedMember.Wrap(server.Member, nameof(IMember.RenewLeaseAsync), _ =>
        {
            Interlocked.Increment(ref renewals);
            throw new EtcdException(EtcdError.NoLeader);
        });
        var call = new GateCall(LockPath, MethodKind.Unary);

        await using CallSession session = await CallSession.OpenAsync(leaderless, new Callers(leaderless), call, leaseId: 0, clock);

        await Wait.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromSeconds(10));
            return Volatile.Read(ref renewals) > 1;
        });
    }

    [Theory]
    [InlineData("UserChangePassword", "ann", false)]
    [InlineData("UserRevokeRole", "ann", false)]
    [InlineData("UserChangePassword", "bob", true)]
    public async Task LeaseOfACall_IsRenewedOnlyWhileItsCallerMay(string change, string user, bool isRenewed)
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        await server.ManageAsync("UserAdd", new AuthUserAddRequest { Name = "bob", Password = "bobpw" });
        (var clock, int renewals, int checks) = (new FakeTimeProvider(), 0, 0);
        IMember member = InterceptedMember.Wrap(
            server.Server.Member, nameof(IMember.RenewLeaseAsync), _ => new ValueTask<long>(Interlocked.Increment(ref renewals)));
        member = InterceptedMember.Wrap(member, $"get_{nameof(IMember.Auth)}", real =>
        {
            Interlocked.Increment(ref checks);
            return real.Auth;
        });
        var call = new GateCall(LockPath, MethodKind.Unary, request: null, server.Ann);
        await using CallSession session = await CallSession.OpenAsync(member, new Callers(member), call, leaseId: 0, clock);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/a", lease: session.LeaseId), server.Root);

        await server.ManageAsync(change, change == "UserRevokeRole"
            ? new AuthUserRevokeRoleRequest { Name = user, Role = "app" }
            : new AuthUserChangePasswordRequest { Name = user, Password = "other" });
        checks = 0;
        await Wait.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromSeconds(20));
            return Volatile.Read(ref renewals) > 0 || Volatile.Read(ref checks) > 2;
        });

        Assert.Equal(isRenewed, renewals > 0);
    }

    private static async Task<string> NextAsync(IStreamCall<IMessage, LeaderResponse> observing) =>
        (await observing.ReadAsync(CancellationToken.None))!.Kv.Value.ToStringUtf8();

    private async Task<LockResponse> LockAsync(string name) =>
        await Client.CallAsync<LockResponse>(LockPath, new LockRequest { Name = Bytes(name), Lease = await GrantAsync() });

    private async Task<CampaignResponse> CampaignAsync(string name, string value) =>
        await Client.CallAsync<CampaignResponse>(CampaignPath, new CampaignRequest { Name = Bytes(name), Value = Bytes(value), Lease = await GrantAsync() });

    private async Task<string> LeaderAsync(string name) =>
        (await Client.CallAsync<LeaderResponse>(LeaderPath, new LeaderRequest { Name = Bytes(name) })).Kv.Value.ToStringUtf8();

    private async Task<long> GrantAsync() =>
        (await Client.CallAsync<LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { TTL = 300 })).ID;

    private async Task WaitForKeysAsync(string prefix, int count)
    {
        while ((await Client.CallAsync<RangeResponse>(RangePath, GetPrefix(prefix))).Count != count)
            await Task.Yield();
    }
}
