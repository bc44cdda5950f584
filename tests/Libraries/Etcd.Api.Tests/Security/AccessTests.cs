using Etcd.Api.Tests.Support;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.History;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests.Security;

/// <summary>For every method of the server: what a caller needs, tried with callers that lack it. A method without an entry fails.</summary>
public sealed class AccessTests
{
    private const long DeniedLease = 77;

    private static readonly string[] s_refusals =
        ["permission denied", "user name is empty", "user name not found", "invalid auth token", "revision of auth store is old"];

    private enum Needs
    {
        Nothing,
        AnyUser,

        /// <summary>Any user but one that only monitors.</summary>
        LeaseHolder,
        Monitor,
        RightsOnKeys,
        Root,
    }

    private static IReadOnlyList<Probe> Probes { get; } =
    [
        Kv("Range", Get("denied")),
        Kv("Range", new RangeRequest { Key = Bytes("denied"), Serializable = true }),
        Kv("Range", new RangeRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0") }),
        Kv("Range", new RangeRequest { Key = Bytes("app/a"), RangeEnd = Bytes("app1") }),
        Kv("RangeStream", Get("denied")),
        Kv("RangeStream", new RangeRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0") }),
        Kv("Put", Put("denied")),
        Kv("Put", new PutRequest { Key = Bytes("drop"), PrevKv = true }),
        Kv("Put", Put("app/a", lease: DeniedLease)),
        Kv("DeleteRange", Delete("denied")),
        Kv("DeleteRange", new DeleteRangeRequest { Key = Bytes("drop"), PrevKv = true }),
        Kv("DeleteRange", new DeleteRangeRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0") }),
        Kv("Txn", new TxnRequest { Compare = { new Compare { Key = Bytes("denied"), Version = 0 } } }),
        Kv("Txn", new TxnRequest { Compare = { new Compare { Key = Bytes("app/a"), RangeEnd = Bytes("\0"), Version = 0 } } }),
        Kv("Txn", Txn(Op(Put("denied")))),
        Kv("Txn", new TxnRequest { Failure = { Op(Delete("denied")) } }),
        Kv("Txn", Txn(Op(new RangeRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0") }))),
        Kv("Txn", Txn(Op(new DeleteRangeRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0") }))),
        Kv("Txn", Txn(Op(new PutRequest { Key = Bytes("drop"), PrevKv = true }))),
        Kv("Txn", Txn(Op(Put("app/a", lease: DeniedLease)))),
        Kv("Txn", Txn(Op(Txn(Op(Get("denied")))))),
        Kv("Txn", Txn(Op(Txn(Op(Txn(Op(Put("denied")))))))),
        Kv("Txn", Txn(Op(Txn(Op(Put("app/a", lease: DeniedLease)))))),
        Kv("Compact", new CompactionRequest { Revision = 1 }, Needs.Root),

        Watch(new WatchCreateRequest { Key = Bytes("denied") }),
        Watch(new WatchCreateRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0") }),
        Watch(new WatchCreateRequest { RangeEnd = Bytes("\0") }),

        Lease("LeaseGrant", new LeaseGrantRequest { TTL = 60 }, Needs.LeaseHolder),
        Lease("LeaseRevoke", new LeaseRevokeRequest { ID = 1 }, Needs.LeaseHolder),
        Lease("LeaseRevoke", new LeaseRevokeRequest { ID = DeniedLease }, Needs.RightsOnKeys),
        Lease("LeaseKeepAlive", new LeaseKeepAliveRequest { ID = 1 }, Needs.LeaseHolder),
        Lease("LeaseKeepAlive", new LeaseKeepAliveRequest { ID = DeniedLease }, Needs.RightsOnKeys),
        Lease("LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = DeniedLease }, Needs.AnyUser),
        Lease("LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = DeniedLease, Keys = true }, Needs.RightsOnKeys),
        Lease("LeaseLeases", new LeaseLeasesRequest(), Needs.Monitor),

        new("/etcdserverpb.Cluster/MemberAdd", Needs.Root, new MemberAddRequest { PeerURLs = { "http://127.0.0.1:9" } }),
        new("/etcdserverpb.Cluster/MemberRemove", Needs.Root, new MemberRemoveRequest { ID = 1 }),
        new("/etcdserverpb.Cluster/MemberUpdate", Needs.Root, new MemberUpdateRequest { ID = 1, PeerURLs = { "http://127.0.0.1:9" } }),
        new("/etcdserverpb.Cluster/MemberPromote", Needs.Root, new MemberPromoteRequest { ID = 1 }),
        new("/etcdserverpb.Cluster/MemberList", Needs.AnyUser, new MemberListRequest()),

        Maintenance("Alarm", new AlarmRequest(), Needs.AnyUser),
        Maintenance("Alarm", new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Nospace }, Needs.Root),
        Maintenance("Alarm", new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = AlarmType.Nospace }, Needs.Root),
        Maintenance("Status", new StatusRequest(), Needs.AnyUser),
        Maintenance("Defragment", new DefragmentRequest(), Needs.Root),
        Maintenance("Hash", new HashRequest(), Needs.Root),
        Maintenance("HashKV", new HashKVRequest(), Needs.Root),
        Maintenance("Snapshot", new SnapshotRequest(), Needs.Root),
        Maintenance("MoveLeader", new MoveLeaderRequest { TargetID = 1 }, Needs.Root),
        Maintenance("Downgrade", new DowngradeRequest { Version = "3.6" }, Needs.Root),

        Auth("AuthEnable", new AuthEnableRequest()),
        Auth("AuthDisable", new AuthDisableRequest()),
        Auth("AuthStatus", new AuthStatusRequest(), Needs.Nothing),
        Auth("Authenticate", new AuthenticateRequest { Name = "ann", Password = "annpw" }, Needs.Nothing),
        Auth("UserAdd", new AuthUserAddRequest { Name = "intruder", Password = "p" }),
        Auth("UserGet", new AuthUserGetRequest { Name = "root" }),
        Auth("UserGet", new AuthUserGetRequest { Name = "ann" }, Needs.AnyUser),
        Auth("UserList", new AuthUserListRequest()),
        Auth("UserDelete", new AuthUserDeleteRequest { Name = "ann" }),
        Auth("UserChangePassword", new AuthUserChangePasswordRequest { Name = "ann", Password = "p" }),
        Auth("UserGrantRole", new AuthUserGrantRoleRequest { User = "ann", Role = "root" }),
        Auth("UserRevokeRole", new AuthUserRevokeRoleRequest { Name = "ann", Role = "app" }),
        Auth("RoleAdd", new AuthRoleAddRequest { Name = "intruder" }),
        Auth("RoleGet", new AuthRoleGetRequest { Role = "root" }),
        Auth("RoleGet", new AuthRoleGetRequest { Role = "app" }, Needs.AnyUser),
        Auth("RoleList", new AuthRoleListRequest()),
        Auth("RoleDelete", new AuthRoleDeleteRequest { Role = "app" }),
        Auth("RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = "app", Perm = new Permission { Key = Bytes("\0"), RangeEnd = Bytes("\0") } }),
        Auth("RoleRevokePermission", new AuthRoleRevokePermissionRequest { Role = "app", Key = Bytes("app/a") }),

        new("/v3lockpb.Lock/Lock", Needs.RightsOnKeys, new LockRequest { Name = Bytes("denied") }),
        new("/v3lockpb.Lock/Lock", Needs.RightsOnKeys, new LockRequest { Name = Bytes("denied"), Lease = DeniedLease }),
        new("/v3lockpb.Lock/Unlock", Needs.RightsOnKeys, new UnlockRequest { Key = Bytes("denied/1") }),
        Election("Campaign", new CampaignRequest { Name = Bytes("denied"), Value = Bytes("v") }),
        Election("Proclaim", new ProclaimRequest { Leader = new LeaderKey { Name = Bytes("denied"), Key = Bytes("denied/1"), Rev = 1, Lease = 1 } }),
        Election("Leader", new LeaderRequest { Name = Bytes("denied") }),
        Election("Observe", new LeaderRequest { Name = Bytes("denied") }),
        Election("Resign", new ResignRequest { Leader = new LeaderKey { Name = Bytes("denied"), Key = Bytes("denied/1"), Rev = 1 } }),

        new("/joinpb.Invitations/Invite", Needs.Root, new Empty()),
        new("/joinpb.Invitations/List", Needs.Root, new Empty()),
        new("/joinpb.Invitations/Withdraw", Needs.Root, new Empty()),
        new("/joinpb.Invitations/Review", Needs.Root, new Empty()),
        new("/encryptionpb.Encryption/Status", Needs.Root, new Empty()),
        new("/encryptionpb.Encryption/Rotate", Needs.Root, new Empty()),
        new("/certificatepb.Certificates/Issue", Needs.Root, new Empty()),
        new("/certificatepb.Certificates/Renew", Needs.AnyUser, new Empty()),
        new("/certificatepb.Certificates/Rotate", Needs.Root, new Empty()),
        new("/certificatepb.Certificates/Keys", Needs.Root, new Empty()),
        new("/certificatepb.Certificates/Revoke", Needs.Root, new Empty()),
        new("/archivepb.Archive/Status", Needs.Root, new Empty()),
        new("/archivepb.Archive/Unfence", Needs.Root, new Empty()),
        new("/monitorpb.Monitor/Metrics", Needs.Monitor, new Empty()),
        new("/monitorpb.Monitor/Compare", Needs.Monitor, new Empty()),
        new("/securitypb.Security/Facts", Needs.Monitor, new Empty()),
        new("/trafficpb.Traffic/Top", Needs.Monitor, new Etcd.Protocol.Traffic.TopRequest { DurationMs = 1 }),
        new("/spacepb.Space/Usage", Needs.AnyUser, new Etcd.Protocol.Space.UsageRequest()),
        new("/spacepb.Space/Usage", Needs.Monitor, new Etcd.Protocol.Space.UsageRequest { Prefix = Bytes("d") }),
        new("/historypb.History/List", Needs.RightsOnKeys, new HistoryRequest { Key = Bytes("denied") }),
        new("/historypb.History/List", Needs.RightsOnKeys, new HistoryRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0") }),
        new("/historypb.History/Find", Needs.RightsOnKeys, new MomentRequest { Key = Bytes("denied"), UnixMillis = 1 }),
        new("/historypb.History/Read", Needs.RightsOnKeys, new PastRequest { Key = Bytes("denied"), Revision = 1 }),
        new("/historypb.History/Read", Needs.RightsOnKeys, new PastRequest { Key = Bytes("app/a"), RangeEnd = Bytes("\0"), Revision = 1 }),
        new("/grpc.health.v1.Health/Check", Needs.Nothing, new Empty()),
        new("/grpc.health.v1.Health/List", Needs.Nothing, new Empty()),
        new("/grpc.health.v1.Health/Watch", Needs.Nothing, new Empty()),
    ];

    /// <summary>Other members ask for promotions on the peer port, in their clients' names.</summary>
    [Fact]
    public async Task Promotion_ForAnotherMember_NeedsAnAdministrator()
    {
        await using SecuredServer server = await SecuredServer.StartAsync();
        foreach ((string token, EtcdError expected) in new[]
        {
            ("", EtcdError.UserEmpty),
            ("nonsense", EtcdError.InvalidAuthToken),
            (server.Ann.Value, EtcdError.PermissionDenied),
            (server.Root.Value, EtcdError.MemberNotFound),
        })
        {
            Assert.Same(expected, await server.Server.Member.PeerAnswers.PromoteHereAsync(4711, token, CancellationToken.None));
        }
    }

    [Fact]
    public async Task EveryMethod_CallersWithoutWhatItNeeds_AreRefused()
    {
        await using SecuredServer server = await StartAsync();
        List<string> wrong = [];
        foreach (Probe probe in Probes)
        {
            await TryAsync(server, probe, "nobody", [], [], wrong);
            // Only calls that look at credentials at all notice a bad token.
            if (probe.Needs != Needs.Nothing)
                await TryAsync(server, probe, "a made-up token", [("token", "abcdefghijklmnop.1")], [], wrong);
            await TryAsync(server, probe, "ann", [server.Ann], [Needs.AnyUser, Needs.LeaseHolder], wrong);
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Theory]
    [InlineData("etcd:monitor", true)]
    [InlineData("monitor", false)]
    public async Task EveryMethod_UserWithOneEmptyRole_OnlyMonitorsIfThatIsTheRole(string role, bool monitors)
    {
        await using SecuredServer server = await StartAsync();
        (string, string) token = await server.AddUserAsync("mo", role);
        int leases = server.Server.Member.Leases.Count;
        List<string> wrong = [];
        // Those ask about ann, her role and her keys.
        foreach (Probe probe in Probes.Where(static one => one.Request
            is not (AuthUserGetRequest or AuthRoleGetRequest or Etcd.Protocol.Space.UsageRequest { Prefix.IsEmpty: true })))
        {
            await TryAsync(server, probe, role, [token], [Needs.AnyUser, monitors ? Needs.Monitor : Needs.LeaseHolder], wrong);
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        Assert.Equal(monitors, server.Server.Member.Leases.Count == leases);
    }

    [Fact]
    public async Task EveryMethod_HasAnEntry()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        Assert.Equal(
            server.Api.Methods.Methods.Select(static method => method.Path).Order(StringComparer.Ordinal),
            Probes.Select(static probe => probe.Path).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task LeaseForALock_WithoutCredentials_IsNotGranted()
    {
        await using SecuredServer server = await StartAsync();
        int before = server.Server.Member.Leases.List().Length;
        await server.Client.StatusAsync("/v3lockpb.Lock/Lock", new LockRequest { Name = Bytes("denied") });
        await server.Client.StatusAsync("/v3electionpb.Election/Campaign", new CampaignRequest { Name = Bytes("denied") });
        Assert.Equal(before, server.Server.Member.Leases.List().Length);
    }

    private static Task<SecuredServer> StartAsync() => SecuredServer.StartAsync(prepare: static async client =>
    {
        await client.CallAsync<LeaseGrantResponse>("/etcdserverpb.Lease/LeaseGrant", new LeaseGrantRequest { ID = DeniedLease, TTL = 3600 });
        await client.CallAsync<PutResponse>(PutPath, Put("denied", "secret", DeniedLease));
        await client.CallAsync<PutResponse>(PutPath, Put("drop", "secret"));
    });

    private static async Task TryAsync(
        SecuredServer server, Probe probe, string caller, (string, string)[] metadata, Needs[] has, List<string> wrong)
    {
        string problem = await CallAsync(server, probe, metadata);
        bool refused = s_refusals.Any(text => problem.Contains(text, StringComparison.Ordinal));
        if (refused == (probe.Needs == Needs.Nothing || has.Contains(probe.Needs)))
            wrong.Add($"{probe.Path} {probe.Request} needs {probe.Needs}; {caller} got \"{problem}\"");
    }

    /// <returns>Why the call failed; empty if it did not.</returns>
    private static async Task<string> CallAsync(SecuredServer server, Probe probe, (string, string)[] metadata)
    {
        Assert.True(server.Server.Api.Methods.TryFind(probe.Path, out Etcd.Grpc.Server.ServerMethod? method));
        if (!method.IsStreaming)
            return (await server.Client.StatusAsync(probe.Path, probe.Request, metadata)).Message ?? "";
        try
        {
            return probe.Request is WatchRequest
                ? (await FirstAsync<WatchResponse>(server, probe, method, metadata)).CancelReason
                : (await FirstAsync<Empty>(server, probe, method, metadata)).ToString();
        }
        catch (RpcException refusal)
        {
            return refusal.Status.Message ?? "";
        }
    }

    private static async Task<TResponse> FirstAsync<TResponse>(
        SecuredServer server, Probe probe, Etcd.Grpc.Server.ServerMethod method, (string, string)[] metadata)
        where TResponse : class, IMessage<TResponse>, new()
    {
        await using IStreamCall<IMessage, TResponse> call = await server.Client.OpenAsync<TResponse>(probe.Path, metadata);
        await call.WriteAsync(probe.Request, CancellationToken.None);
        if (method.HasSingleRequest)
            await call.CompleteWritesAsync();
        return await call.ReadAsync(CancellationToken.None) ?? new TResponse();
    }

    private static Probe Kv(string method, IMessage request, Needs needs = Needs.RightsOnKeys) => new("/etcdserverpb.KV/" + method, needs, request);

    private static Probe Watch(WatchCreateRequest request) => new(WatchPath, Needs.RightsOnKeys, new WatchRequest { CreateRequest = request });

    private static Probe Lease(string method, IMessage request, Needs needs) => new("/etcdserverpb.Lease/" + method, needs, request);

    private static Probe Maintenance(string method, IMessage request, Needs needs) => new("/etcdserverpb.Maintenance/" + method, needs, request);

    private static Probe Auth(string method, IMessage request, Needs needs = Needs.Root) => new("/etcdserverpb.Auth/" + method, needs, request);

    private static Probe Election(string method, IMessage request) => new("/v3electionpb.Election/" + method, Needs.RightsOnKeys, request);

    private sealed record Probe(string Path, Needs Needs, IMessage Request);
}
