using Etcd.TestKit;
using static DropIn.Wire.RawExchange;

namespace DropIn.Wire;

/// <summary>Whether a member in each state accepts a call, rejects it or stays silent. Clients choose their member by that.</summary>
public sealed class MemberStateTests
{
    private const string Accepts = "accepts", Rejects = "rejects", Silent = "silent", Closes = "closes";
    private const string Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0";
    private const string Key = """{"key":"aw=="}""", OldKey = """{"key":"aw==","serializable":true}""";
    private const string Watch = """{"create_request":{"key":"aw=="}}""";
    private const int FrameHeadBytes = 9;

    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(1);

    private static readonly (string Name, string Bytes)[] s_calls =
    [
        ("gRPC connection", Preface),
        ("put", Request("POST /v3/kv/put", Key)),
        ("read", Request("POST /v3/kv/range", Key)),
        ("serializable read", Request("POST /v3/kv/range", OldKey)),
        ("watch", Request("POST /v3/watch", Watch)),
        ("watch that needs a leader", Request("POST /v3/watch", Watch, "Grpc-Metadata-Hasleader: true")),
        ("renewal", Request("POST /v3/lease/keepalive", """{"ID":7}""")),
        ("status", Request("POST /v3/maintenance/status", "{}")),
        ("member list", Request("POST /v3/cluster/member/list", "{}")),
        ("v2 read", Request("GET /v2/keys")),
        ("version", Request("GET /version")),
    ];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Member_InEachState_RespondsAsListed(bool isGo)
    {
        Programs programs = isGo ? Programs.Go : Programs.Ours;
        using WireMember a = new(programs, "a"), b = new(programs, "b");
        Pair(a, b);
        // The differences are those of "a member that has not joined its cluster since its start" in docs/compat/api.md.
        (string, string)[] early = isGo ? [] : [("version", Accepts), ("v2 read", Closes)];

        Server first = await LaunchAloneAsync(a);
        await ExpectAsync(a, "waits for its first cluster", Silent, early);

        using (RawExchange call = a.Send(Request("POST /v3/kv/put", Key)), connection = a.Send(Preface))
        {
            Assert.Equal("yes", await Server.WaitForAsync([first, b.Launch()]));
            Assert.Equal(200, await call.ReadHeadAsync());
            await connection.ReadAsync(FrameHeadBytes);
        }
        await ExpectAsync(a, "healthy", Accepts);

        b.Kill();
        await Wait.UntilAsync(async () =>
            await OutcomeAsync(a, s_calls.Single(static call => call.Name == "watch that needs a leader").Bytes, limit: null) != Accepts);
        await ExpectAsync(
            a, "has lost its quorum", Accepts,
            ("put", Silent), ("read", Silent), ("renewal", Silent), ("watch that needs a leader", Rejects));

        await a.StopAsync();
        a.Kill();
        await LaunchAloneAsync(a);
        await ExpectAsync(a, "has restarted without a quorum", Silent, isGo ? [] : [.. early, ("member list", Accepts)]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Learner_RespondsAsListed(bool isGo)
    {
        Programs programs = isGo ? Programs.Go : Programs.Ours;
        using WireMember voter = new(programs, "a"), learner = new(programs, "b");
        await WireMember.StartAsync(voter);
        await voter.WaitForClusterVersionAsync();
        await voter.PostAsync("cluster/member/add", $$"""{"peerURLs":["{{learner.Plan.PeerUrl}}"],"isLearner":true}""");
        Pair(voter, learner);
        learner.Plan.Set(("initial-cluster-state", "existing"));
        await WireMember.StartAsync(learner);
        string[] served = ["gRPC connection", "serializable read", "status", "v2 read", "version"];
        await ExpectAsync(learner, "learner", Rejects, [.. served.Select(static call => (call, Accepts))]);
    }

    [Fact]
    public async Task Survivor_IsReadOnlyOnPurpose()
    {
        using WireMember a = new(Programs.Ours, "a"), b = new(Programs.Ours, "b");
        Pair(a, b);
        await WireMember.StartAsync(a, b);
        await a.PostAsync("kv/put", """{"key":"aw==","value":"b2xk"}""");
        b.Kill();
        await a.StopAsync();
        a.Kill();
        await LaunchAloneAsync(a);

        string ours = OurProgram.Native("etcdctl"), alone = $"127.0.0.1:{a.Plan.ClientPort}";
        Assert.Equal("k\nold\n", Read(ours, alone, "30s").Succeeded().Output);
        Assert.Equal("", Read(ours, $"{alone},127.0.0.1:{b.Plan.ClientPort}", "1s").Output);
        string deliberate = Request("POST /v3/kv/range", OldKey, "Grpc-Metadata-Etcd-This-Member: true");
        Assert.Equal(Accepts, await OutcomeAsync(a, deliberate, limit: null));

        a.Kill();
        a.Plan.Set(("serve-before-ready", true));
        await LaunchAloneAsync(a);
        Assert.Equal("k\nold\n", Read(RealTool.RequireEtcd35("etcdctl"), alone, "30s").Succeeded().Output);

        static ToolResult Read(string etcdctl, string endpoints, string limit) =>
            RealTool.Run(etcdctl, ["--endpoints", endpoints, "--command-timeout", limit, "get", "k", "--consistency=s"]);
    }

    [Fact]
    public async Task Etcdctl_StartedBeforeTheCluster_WaitsForIt()
    {
        using WireMember a = new(Programs.Ours, "a"), b = new(Programs.Ours, "b");
        Pair(a, b);
        await LaunchAloneAsync(a);
        string[][] commands = [["lock", "--ttl=5", "name", "true"], ["snapshot", "save", Path.Combine(a.Plan.Folder, "saved.db")]];
        Task<ToolResult[]> waiting = Task.WhenAll(commands.Select(command => Task.Run(() => RealTool.Run(
            OurProgram.Native("etcdctl"), [$"--endpoints=127.0.0.1:{a.Plan.ClientPort}", "--command-timeout=50s", .. command]))));
        await Task.Delay(TimeSpan.FromSeconds(6)); // Longer than the lock's TTL.
        b.Launch();
        Assert.All(await waiting, static result => result.Succeeded());
    }

    private static void Pair(WireMember a, WireMember b)
    {
        a.Plan.Complete([a.Plan, b.Plan]);
        b.Plan.Complete([a.Plan, b.Plan]);
    }

    /// <summary>Starts a member whose peer does not run, and waits until its client port takes connections.</summary>
    private static async Task<Server> LaunchAloneAsync(WireMember member)
    {
        Server server = member.Launch();
        await Wait.UntilAsync(() => !server.IsRunning || Record.Exception(() => member.Send("").Dispose()) is null);
        Assert.True(server.IsRunning, server.Log);
        return server;
    }

    private static Task ExpectAsync(WireMember member, string state, string usual, params (string Call, string Outcome)[] others) =>
        Task.WhenAll(s_calls.Select(async call =>
        {
            string expected = others.FirstOrDefault(other => other.Call == call.Name).Outcome ?? usual;
            string outcome = await OutcomeAsync(member, call.Bytes, expected == Silent ? s_silence : null);
            Assert.True(outcome == expected, $"{state}, {call.Name}: \"{outcome}\" instead of \"{expected}\"");
        }));

    private static async Task<string> OutcomeAsync(WireMember member, string request, TimeSpan? limit)
    {
        using RawExchange exchange = member.Send(request, limit);
        try
        {
            if (request != Preface)
                return await exchange.ReadHeadAsync() == 200 ? Accepts : Rejects;
            await exchange.ReadAsync(FrameHeadBytes);
            return Accepts;
        }
        catch (OperationCanceledException)
        {
            return Silent;
        }
        catch (IOException)
        {
            return Closes;
        }
    }
}
