using System.Buffers;
using System.Text;
using Etcd.Api.Pipeline;
using Etcd.Api.Tests.Support;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

public sealed class GateTests(GateTests.RealRoutes routes) : IClassFixture<GateTests.RealRoutes>
{
    private readonly MetricRegistry _registry = new();

    [Fact]
    public void Enter_VersionNotDecided_IsNotCapable() =>
        Assert.Equal(EtcdError.NotCapable, Enter(new ScriptedMember(hasVersion: false), new GateCall(PutPath, MethodKind.Unary)));

    [Theory]
    [InlineData("/etcdserverpb.Maintenance/Status", MethodKind.Unary, true)]
    [InlineData("/etcdserverpb.Maintenance/Snapshot", MethodKind.ServerStreaming, true)]
    [InlineData(PutPath, MethodKind.Unary, false)]
    [InlineData(WatchPath, MethodKind.BidiStreaming, false)]
    [InlineData("/etcdserverpb.Cluster/MemberList", MethodKind.Unary, false)]
    [InlineData("/etcdserverpb.Lease/LeaseKeepAlive", MethodKind.BidiStreaming, false)]
    [InlineData("/grpc.health.v1.Health/Check", MethodKind.Unary, false)]
    public void Enter_Learner_AnswersOnlyForItself(string path, MethodKind kind, bool isAllowed) =>
        Assert.Equal(isAllowed ? GrpcStatus.Ok : EtcdError.NotSupportedForLearner, Enter(new ScriptedMember(isLearner: true), new GateCall(path, kind)));

    [Fact]
    public void Routes_ThatLearnersOrStartingMembersServe_AreThese()
    {
        string Names(Func<Rpc, bool> which) =>
            string.Join(' ', routes.All.Where(which).Select(static route => route.Path.Split('.')[^1]).Order(StringComparer.Ordinal));
        Assert.Equal(
            "Archive/Status Certificates/Keys Encryption/Rotate Encryption/Status KV/Range Maintenance/Snapshot Maintenance/Status "
                + "Monitor/Metrics Security/Facts Traffic/Top",
            Names(static route => route.OnLearners));
        Assert.Equal("Health/Check Health/List Health/Watch", Names(static route => route.From == Readiness.Starting));
        Assert.Equal(
            "Archive/Status Cluster/MemberList Encryption/Status Maintenance/HashKV Maintenance/Snapshot Monitor/Compare "
                + "Monitor/Metrics",
            Names(static route => route.From == Readiness.HasData));
        Assert.Equal("KV/Range", Names(static route => route.From == Readiness.Readable));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Enter_RangeOnLearner_MustBeSerializable(bool isSerializable)
    {
        RangeRequest range = Get("k");
        range.Serializable = isSerializable;
        Assert.Equal(
            isSerializable ? GrpcStatus.Ok : EtcdError.NotSupportedForLearner,
            Enter(new ScriptedMember(isLearner: true), new GateCall(RangePath, MethodKind.Unary, range)));
    }

    /// <summary>A member that has lost its cluster says what it has; one that has nothing says nothing.</summary>
    [Theory]
    [InlineData(Readiness.Starting, "")]
    [InlineData(Readiness.HasData, "members snapshot hash")]
    [InlineData(Readiness.Readable, "members snapshot hash local-read")]
    public void Enter_NotReady_ServesOnlyWhatTheMemberHas(Readiness readiness, string served)
    {
        const string Members = "/etcdserverpb.Cluster/MemberList", Maintenance = "/etcdserverpb.Maintenance/";
        IMember member = InterceptedMember.Wrap(new ScriptedMember(), "get_" + nameof(IMember.Readiness), _ => readiness);
        var gate = new MemberGate(member, new ApiMetrics(_registry), routes.All);
        var serializable = new RangeRequest { Serializable = true };
        (string Name, GateCall Call)[] calls =
        [
            ("members", new GateCall(Members, MethodKind.Unary, new MemberListRequest())),
            ("snapshot", new GateCall(Maintenance + "Snapshot", MethodKind.ServerStreaming)),
            ("hash", new GateCall(Maintenance + "HashKV", MethodKind.Unary)),
            ("local-read", new GateCall(RangePath, MethodKind.Unary, serializable, (GrpcHeaders.ThisMember, "true"))),
            ("read-of-any-member", new GateCall(RangePath, MethodKind.Unary, serializable)),
            ("status", new GateCall(Maintenance + "Status", MethodKind.Unary)),
            ("read", new GateCall(RangePath, MethodKind.Unary, new RangeRequest())),
            ("agreed-members", new GateCall(Members, MethodKind.Unary, new MemberListRequest { Linearizable = true })),
            ("put", new GateCall(PutPath, MethodKind.Unary)),
        ];
        Assert.Equal(served, string.Join(' ', calls.Where(one => gate.Enter(one.Call) != EtcdError.NotReady).Select(static one => one.Name)));
    }

    [Theory]
    [InlineData(0, "true", false)]
    [InlineData(0, null, true)]
    [InlineData(0, "false", true)]
    [InlineData(2, "true", true)]
    public void Enter_WantsLeader_NeedsOne(ulong leader, string? hasLeader, bool isAllowed)
    {
        var call = hasLeader is null ? new GateCall(RangePath, MethodKind.Unary) : new GateCall(RangePath, MethodKind.Unary, null, ("hasleader", hasLeader));
        Assert.Equal(isAllowed ? GrpcStatus.Ok : EtcdError.NoLeader, Enter(new ScriptedMember { LeaderId = leader }, call));
        Assert.Equal(isAllowed && hasLeader == "true", call.RequiresLeader);
    }

    [Fact]
    public void Enter_LearnerWithoutLeader_LearnerComesFirst() =>
        Assert.Equal(
            EtcdError.NotSupportedForLearner,
            Enter(new ScriptedMember(isLearner: true) { LeaderId = 0 }, new GateCall(PutPath, MethodKind.Unary, null, ("hasleader", "true"))));

    [Fact]
    public void Enter_ClientVersionNotUtf8_IsInvalid() =>
        Assert.Equal(
            EtcdError.InvalidClientApiVersion, Enter(new ScriptedMember(), new GateCall(PutPath, MethodKind.Unary, null, ("client-api-version", "3.\ufffd"))));

    [Fact]
    public void Enter_ClientVersions_AreCountedWithABound()
    {
        var gate = new MemberGate(new ScriptedMember(), new ApiMetrics(_registry), routes.All);
        gate.Enter(new GateCall(PutPath, MethodKind.Unary));
        gate.Enter(new GateCall(WatchPath, MethodKind.BidiStreaming, null, ("client-api-version", "3.5")));
        for (int i = 0; i < 1_000; i++)
            gate.Enter(new GateCall(PutPath, MethodKind.Unary, null, ("client-api-version", $"made-up-{i}")));
        var text = new ArrayBufferWriter<byte>();
        _registry.WriteText(text);
        string[] lines = [.. Encoding.UTF8.GetString(text.WrittenSpan).Split('\n').Where(line => line.StartsWith("etcd_server_client_requests_total{", StringComparison.Ordinal))];
        Assert.Contains("etcd_server_client_requests_total{client_api_version=\"3.5\",type=\"stream\"} 1", lines);
        Assert.InRange(lines.Length, 3, 120);
        Assert.Equal(1_002, lines.Sum(line => int.Parse(line.Split(' ')[1])));
    }

    [Fact]
    public void Watchdog_NoLeaderForThreeTicks_EndsStreamsThatWantOne()
    {
        var member = new ScriptedMember();
        var wanting = new GateCall(WatchPath, MethodKind.BidiStreaming) { RequiresLeader = true };
        var content = new GateCall(WatchPath, MethodKind.BidiStreaming);
        var watchdog = new LeaderWatchdog(member, () => [wanting, content], TimeSpan.FromSeconds(1), TimeProvider.System);
        foreach (ulong leader in new ulong[] { 0, 0, 2, 0, 0 })
        {
            member.LeaderId = leader;
            watchdog.Tick();
            Assert.Null(wanting.Aborted);
        }
        watchdog.Tick();
        Assert.Equal(EtcdError.NoLeader, wanting.Aborted);
        Assert.Null(content.Aborted);
    }

    [Fact]
    public async Task Watchdog_Fence_EndsTheWatches()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        var watch = new GateCall(WatchPath, MethodKind.BidiStreaming);
        var snapshot = new GateCall("/etcdserverpb.Maintenance/Snapshot", MethodKind.ServerStreaming);
        await FencedReadTests.FenceAsync(server);

        new LeaderWatchdog(server.Member, () => [watch, snapshot], TimeSpan.FromSeconds(1), TimeProvider.System).Tick();

        Assert.Equal(EtcdError.Fenced, watch.Aborted);
        Assert.Null(snapshot.Aborted);
    }

    private GrpcStatus Enter(ScriptedMember member, GateCall call) =>
        new MemberGate(member, new ApiMetrics(_registry), routes.All).Enter(call);

    public sealed class RealRoutes : IAsyncLifetime
    {
        internal Rpc[] All { get; private set; } = [];

        public async ValueTask InitializeAsync()
        {
            await using ApiServer server = await ApiServer.StartAsync();
            All = server.Api.Routes;
        }

        public ValueTask DisposeAsync() => default;
    }
}
