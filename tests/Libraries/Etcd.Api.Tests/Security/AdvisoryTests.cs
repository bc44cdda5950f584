using Etcd.Api.Tests.Support;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>The holes that etcd's change logs of 2026 name, each tried the way its advisory describes, with a look at the effect
/// and not only at the status.</summary>
public sealed class AdvisoryTests
{
    private const long SecretLease = 42;

    /// <summary>CVE-2026-33343, GHSA-rfx7-8w68-q57q (fixed in 3.4.42, 3.5.28, 3.6.9).</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(10)]
    public async Task NestedTransaction_ReachesNoForbiddenKey(int depth)
    {
        await using SecuredServer server = await StartAsync();
        TxnRequest reads = Txn(Op(Get("secret")));
        TxnRequest writes = Txn(Op(Put("secret", "overwritten")));
        TxnRequest deletes = new() { Failure = { Op(Delete("secret")) } };
        for (int i = 0; i < depth; i++)
            (reads, writes, deletes) = (Txn(Op(reads)), Txn(Op(writes)), new TxnRequest { Success = { Op(deletes) } });
        foreach (TxnRequest txn in new[] { reads, writes, deletes })
            await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, TxnPath, txn, server.Ann);
        Assert.Equal("hidden", await ValueOfAsync(server, "secret"));
    }

    /// <summary>Members of versions with these holes may be in the cluster: they would apply what we refuse.</summary>
    [Fact]
    public async Task ForbiddenTransaction_NeverReachesTheLog()
    {
        await using SecuredServer server = await StartAsync();
        ulong before = server.Server.Member.CommittedIndex;
        await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, TxnPath, Txn(Op(Txn(Op(Put("secret", "overwritten"))))), server.Ann);
        await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, TxnPath, Txn(Op(new PutRequest { Key = Bytes("drop"), PrevKv = true })), server.Ann);
        Assert.Equal(before, server.Server.Member.CommittedIndex);
    }

    /// <summary>CVE-2026-33413, GHSA-q8m4-xhhv-38mg (fixed in 3.4.42, 3.5.28, 3.6.9).</summary>
    [Fact]
    public async Task MembersAlarmsLeasesAndCompaction_AreNotForEverybody()
    {
        await using SecuredServer server = await StartAsync();
        ApiClient client = server.Client;
        await client.AssertRefusedAsync(EtcdError.UserEmpty, "/etcdserverpb.Cluster/MemberList", new MemberListRequest());
        await client.AssertRefusedAsync(EtcdError.UserEmpty, "/etcdserverpb.Maintenance/Alarm", new AlarmRequest());
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace, MemberID = server.Server.Member.MemberId };
        await client.AssertRefusedAsync(EtcdError.PermissionDenied, "/etcdserverpb.Maintenance/Alarm", alarm, server.Ann);
        await client.AssertRefusedAsync(EtcdError.UserEmpty, "/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { TTL = 60 });
        await client.AssertRefusedAsync(EtcdError.UserEmpty, "/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = SecretLease });
        await client.AssertRefusedAsync(EtcdError.PermissionDenied, "/etcdserverpb.Lease/LeaseRevoke", new LeaseRevokeRequest { ID = SecretLease }, server.Ann);
        await client.AssertRefusedAsync(EtcdError.UserEmpty, "/etcdserverpb.Lease/LeaseLeases", new LeaseLeasesRequest());
        await client.AssertRefusedAsync(EtcdError.UserEmpty, CompactPath, new CompactionRequest { Revision = 2 });
        await client.AssertRefusedAsync(EtcdError.PermissionDenied, CompactPath, new CompactionRequest { Revision = 2 }, server.Ann);
        Assert.Empty(server.Server.Member.Alarms.Get(AlarmType.None));
        Assert.Equal([SecretLease], server.Server.Member.Leases.List());
        // Nothing was compacted: history from the start is still there.
        Assert.Equal(GrpcStatus.Ok, await client.StatusAsync(RangePath, new RangeRequest { Key = Bytes("secret"), Revision = 2 }, server.Root));
    }

    /// <summary>CVE-2026-44283, GHSA-x35m-3gp4-4fh5 (fixed in 3.4.44, 3.5.30, 3.6.11).</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task PutInTransaction_NeitherShowsTheOldValueNorTakesAForeignLease(int depth)
    {
        await using SecuredServer server = await StartAsync();
        TxnRequest peeks = Txn(Op(new PutRequest { Key = Bytes("drop"), PrevKv = true }));
        TxnRequest attaches = Txn(Op(Put("app/a", lease: SecretLease)));
        for (int i = 0; i < depth; i++)
            (peeks, attaches) = (Txn(Op(peeks)), Txn(Op(attaches)));
        await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, TxnPath, peeks, server.Ann);
        await server.Client.AssertRefusedAsync(EtcdError.PermissionDenied, TxnPath, attaches, server.Ann);
        Assert.Equal("hidden", await ValueOfAsync(server, "drop"));
        Assert.Equal(["secret"], server.Server.Member.Leases.KeysOf(SecretLease)!.Select(static key => System.Text.Encoding.UTF8.GetString(key.Span)));
    }

    /// <summary>CVE-2026-73499, GHSA-xg4h-6gfc-h4m8 (fixed in 3.5.33, 3.6.14, 3.7.1).</summary>
    [Fact]
    public async Task WatchFromAKeyOn_WithARightToThatKeyOnly_ShowsNothing()
    {
        await using SecuredServer server = await StartAsync();
        (IStreamCall<IMessage, WatchResponse> watch, WatchResponse answer) = await server.WatchAsync("app/a", "\0", server.Ann);
        await using IStreamCall<IMessage, WatchResponse> owned = watch;
        Assert.Equal((true, "rpc error: code = PermissionDenied desc = etcdserver: permission denied"), (answer.Canceled, answer.CancelReason));
        // On the same stream, the one key may be watched, and nothing else is seen.
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("app/a") } }, CancellationToken.None);
        Assert.True((await watch.ReadAsync(CancellationToken.None)) is { Created: true, Canceled: false });
        await server.Client.CallAsync<PutResponse>(PutPath, Put("secret", "new"), server.Root);
        await server.Client.CallAsync<PutResponse>(PutPath, Put("app/a", "shown"), server.Root);
        Assert.Equal("shown", Assert.Single((await watch.ReadAsync(CancellationToken.None))!.Events).Kv.Value.ToStringUtf8());
    }

    /// <summary>The bound on request bodies: no message is read beyond it, whatever its prefix or its HTTP length says.</summary>
    [Fact]
    public async Task Body_LargerThanAllowed_IsRefusedUnread()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        GrpcStatus status = await server.Client.StatusAsync(PutPath, new PutRequest { Key = Bytes("k"), Value = ByteString.CopyFrom(new byte[4 << 20]) });
        Assert.Equal(StatusCode.ResourceExhausted, status.Code);
        Assert.Equal("etcdserver: request is too large", (await server.Client.StatusAsync(
            PutPath, new PutRequest { Key = Bytes("k"), Value = ByteString.CopyFrom(new byte[1_600_000]) })).Message);
    }

    private static Task<SecuredServer> StartAsync() => SecuredServer.StartAsync(prepare: static async client =>
    {
        await client.CallAsync<LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = SecretLease, TTL = 3600 });
        await client.CallAsync<PutResponse>(PutPath, Put("secret", "hidden", SecretLease));
        await client.CallAsync<PutResponse>(PutPath, Put("drop", "hidden"));
    });

    private static async Task<string> ValueOfAsync(SecuredServer server, string key) =>
        (await server.Client.CallAsync<RangeResponse>(RangePath, Get(key), server.Root)).Kvs[0].Value.ToStringUtf8();
}
