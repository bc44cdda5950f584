using System.Diagnostics;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Interop.Servers;

namespace Interop;

/// <summary>Clusters of real processes: three of ours as etcd's operations guide runs them, and ours among Debian's etcd.</summary>
public sealed class ClusterTests
{
    private static string[] ThreeOfOurs => [EtcdProgram.Ours, EtcdProgram.Ours, EtcdProgram.Ours];

    /// <summary>The runtime reconfiguration guide, row by row, with Debian's etcdctl.</summary>
    [Fact]
    public async Task Guide_RuntimeReconfiguration_WorksRowByRow()
    {
        using var cluster = new ProcessCluster(ThreeOfOurs);
        EtcdProcess first = cluster.Members[0], leader = cluster.Leader();
        EtcdProcess follower = cluster.Members.First(member => member != leader);
        Assert.Equal("OK", follower.Ctl.Run("put", "before", "1").Trim());
        Assert.Equal(3, first.Ctl.Run("member", "list").Split('\n', StringSplitOptions.RemoveEmptyEntries).Length);

        // Leadership by hand, asked of the leader; a follower refuses.
        ulong target = ProcessCluster.IdOf(follower);
        Assert.Contains("no leader endpoint", follower.Ctl.Try("move-leader", $"{target:x}").Error, StringComparison.Ordinal);
        Assert.Contains("Leadership transferred", leader.Ctl.Run("move-leader", $"{target:x}"), StringComparison.Ordinal);
        Assert.Same(follower, cluster.Leader());

        // Every member by the addresses that one of them knows.
        foreach (string what in new[] { "status", "hashkv", "health" })
        {
            ToolResult all = follower.Ctl.Try("endpoint", what, "--cluster").Succeeded();
            Assert.All(cluster.Members, member => Assert.Contains(member.Endpoint, all.Output + all.Error, StringComparison.Ordinal));
        }

        // A learner: joins, is refused what learners do not serve, catches up, is promoted through a follower.
        int port = Ports.Next();
        string added = await RunSoonAsync(first.Ctl, "member", "add", "m4", "--learner", "--peer-urls", $"http://127.0.0.1:{port}");
        EtcdProcess learner = cluster.Join(EtcdProgram.Ours, "m4", port, InitialClusterIn(added));
        learner.Start();
        ulong learnerId = ProcessCluster.IdOf(learner);
        Assert.Contains("rpc not supported for learner", learner.Ctl.Try("get", "before").Error, StringComparison.Ordinal);
        Assert.Contains("1", learner.Ctl.Run("get", "before", "--consistency", "s"), StringComparison.Ordinal);
        Assert.Contains("promoted", await RunSoonAsync(leader.Ctl, "member", "promote", $"{learnerId:x}"), StringComparison.Ordinal);
        Assert.Contains("1", learner.Ctl.Run("get", "before"), StringComparison.Ordinal);

        // New addresses, then removal: the process ends in order, and its id never returns.
        Assert.Contains("updated", first.Ctl.Run("member", "update", $"{learnerId:x}", "--peer-urls", $"http://localhost:{port}"), StringComparison.Ordinal);
        Assert.Contains($"http://localhost:{port}", first.Ctl.Run("member", "list"), StringComparison.Ordinal);
        Assert.Contains("removed", await RunSoonAsync(first.Ctl, "member", "remove", $"{learnerId:x}"), StringComparison.Ordinal);
        cluster.Members.Remove(learner);
        Assert.Equal(0, learner.WaitForEnd());
        Assert.Equal(0, learner.RunToEnd()); // On its old data it hears the same again.
        Assert.Contains("the member has been permanently removed from the cluster", learner.Log, StringComparison.Ordinal);
        Assert.Contains("Member not found", first.Ctl.Try("member", "remove", $"{learnerId:x}").Error, StringComparison.OrdinalIgnoreCase);
        learner.Dispose();
        await cluster.AssertOneHashAsync();
    }

    /// <summary>The Go member lacks a write, and campaigns five times as often as the only member that can win. If each of its terms
    /// restarted that member's timer, as in Go's raft, there would never be a leader.</summary>
    [Theory]
    [InlineData("--pre-vote=true")]
    [InlineData("--pre-vote=false")]
    public async Task Election_BesideAGoCandidateThatCannotWin_TakesPlace(string preVote)
    {
        MemberPlan ours = new(EtcdProgram.Ours, [preVote, "--election-timeout=2500", "--initial-election-tick-advance=false"]);
        using var cluster = new ProcessCluster([ours, ours, new(EtcdProgram.Debian(), ["--pre-vote=false", "--election-timeout=500"])]);
        (EtcdProcess winner, EtcdProcess stale) = (cluster.Members[0], cluster.Members[2]);
        stale.Kill();
        await RunSoonAsync(winner.Ctl, "put", "missed", "1");
        cluster.Members[1].Kill();
        winner.Kill();

        stale.Launch();
        winner.Start();

        Assert.Equal("1", (await RunSoonAsync(stale.Ctl, "get", "missed", "--print-value-only")).Trim());
    }

    /// <summary>A leader that is killed is replaced; when it returns it has everything.</summary>
    [Fact]
    public async Task Leader_KilledUnderWrites_LosesNothing()
    {
        using var cluster = new ProcessCluster(ThreeOfOurs);
        await using var writers = new SteadyWriters(cluster);
        for (int round = 0; round < 2; round++)
        {
            await writers.WaitForAsync(50);
            EtcdProcess leader = cluster.Leader();
            leader.Kill();
            await writers.WaitForAsync(50);
            leader.Start();
        }
        await writers.StopAndCheckAsync(cluster.Members[0]);
        await cluster.AssertOneHashAsync();
    }

    /// <summary>Go's clients take "no leader" as the end of a watch, so a watch that arrives between two leaders waits for the second one.</summary>
    [Fact]
    public async Task Watches_LeaderKilled_GoOn()
    {
        using var cluster = new ProcessCluster(ThreeOfOurs);
        cluster.Ctl.Run("put", "key", "before");
        Process[] watches = [.. Enumerable.Range(0, 24).Select(_ => cluster.Ctl.Start("watch", "key", "--rev", "2"))];
        try
        {
            await Task.WhenAll(watches.Select(static watch => WaitForLineAsync(watch, "before")));
            EtcdProcess leader = cluster.Leader(), survivor = cluster.Members.First(member => member != leader);
            leader.Kill();
            // A write that was on its way to the dead leader is lost; its client may repeat it.
            while (survivor.Ctl.Try("--command-timeout=2s", "put", "key", "after").ExitCode != 0)
                TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
            await Task.WhenAll(watches.Select(static watch => WaitForLineAsync(watch, "after")));
        }
        finally
        {
            foreach (Process watch in watches)
            {
                watch.Kill();
                watch.Dispose();
            }
        }
    }

    /// <summary>Debian's members are replaced one by one on their own data directories while clients write, and then take them back.</summary>
    [Fact]
    public async Task DebianMembers_ReplacedByOursAndBack_LoseNothing()
    {
        string debian = EtcdProgram.Debian();
        using var cluster = new ProcessCluster([debian, debian, debian], "--snapshot-count", "100");
        await using var writers = new SteadyWriters(cluster);
        await writers.WaitForAsync(30);
        foreach (string program in new[] { EtcdProgram.Ours, debian })
        {
            foreach (EtcdProcess member in cluster.Members)
            {
                member.Stop();
                member.Start(program);
                await writers.WaitForAsync(30);
            }
        }
        await writers.StopAndCheckAsync(cluster.Members[2]);
        await cluster.AssertOneHashAsync();
    }

    /// <summary>A member that needs entries which the log no longer has gets the leader's database: ours from Debian's, and Debian's from ours.</summary>
    [Fact]
    public async Task Snapshots_BetweenDebiansAndOurs_AreUnderstood()
    {
        string debian = EtcdProgram.Debian();
        // Debian's etcd keeps the last 5000 entries before a snapshot and has no flag for it.
        using var cluster = new ProcessCluster([debian], "--snapshot-count", "100", "--enable-v2");
        RawAnswer v2 = await RawHttp.SendAsync(cluster.Members[0].ClientPort, "PUT", "/v2/keys/kept", "value=x", "Content-Type: application/x-www-form-urlencoded");
        await using (var writers = new SteadyWriters(cluster, 64))
            await writers.WaitForAsync(5400);
        EtcdProcess ours = await AddAsync(cluster, EtcdProgram.Ours, "m2", "--snapshot-catchup-entries", "5");
        Wait.ForText(() => ours.Log, "applied snapshot");
        await AssertHasV2KeyAsync(ours, v2);
        await cluster.AssertOneHashAsync();
        Assert.Contains("Leadership transferred", cluster.Leader().Ctl.Run("move-leader", $"{ProcessCluster.IdOf(ours):x}"), StringComparison.Ordinal);
        await using (var writers = new SteadyWriters(cluster, 16))
            await writers.WaitForAsync(300);
        EtcdProcess debians = await AddAsync(cluster, debian, "m3");
        Wait.ForText(() => debians.Log, "applied snapshot");
        await AssertHasV2KeyAsync(debians, v2);
        await cluster.AssertOneHashAsync();
        debians.Stop(); // What it was given must also be a directory that it starts from.
        debians.Start();
        await cluster.AssertOneHashAsync();
    }

    private static async Task AssertHasV2KeyAsync(EtcdProcess member, RawAnswer written)
    {
        RawAnswer read = await RawHttp.SendAsync(member.ClientPort, "GET", "/v2/keys/kept");
        Assert.Equal(written.Body.Replace("\"set\"", "\"get\"", StringComparison.Ordinal), read.Body);
    }

    private static async Task<EtcdProcess> AddAsync(ProcessCluster cluster, string program, string name, params string[] flags)
    {
        int port = Ports.Next();
        string added = await RunSoonAsync(cluster.Ctl, "member", "add", name, "--peer-urls", $"http://127.0.0.1:{port}");
        if (program != EtcdProgram.Ours)
            await AllListAsync(cluster, $"http://127.0.0.1:{port}");
        EtcdProcess member = cluster.Join(program, name, port, InitialClusterIn(added), flags);
        member.Start();
        await cluster.AssertOneHashAsync();
        return member;
    }

    /// <summary>Go's etcd exits if the first member that it asks has not applied its addition.</summary>
    private static async Task AllListAsync(ProcessCluster cluster, string peerUrl)
    {
        foreach (EtcdProcess member in cluster.Members)
            await Wait.ForTextAsync(() => member.Ctl.Run("member", "list"), peerUrl);
    }

    /// <summary>What <c>member add</c> prints for the new member's environment.</summary>
    private static string InitialClusterIn(string output)
    {
        const string Variable = "ETCD_INITIAL_CLUSTER=\"";
        string line = output.Split('\n').Single(static line => line.StartsWith(Variable, StringComparison.Ordinal));
        return line[Variable.Length..].TrimEnd('"');
    }

    /// <summary>Members count as healthy after five seconds, and the leader may hear of a learner's progress a moment late.</summary>
    private static async Task<string> RunSoonAsync(Etcdctl ctl, params string[] arguments)
    {
        ToolResult result = await Wait.ForAsync(() => Task.FromResult(ctl.Try(arguments)), static tried => !MayPass(tried.Error));
        return result.Succeeded().Output;
    }

    private static bool MayPass(string error) =>
        error.Contains("unhealthy cluster", StringComparison.Ordinal) || error.Contains("in sync with leader", StringComparison.Ordinal);

    private static async Task WaitForLineAsync(Process watch, string expected)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (await watch.StandardOutput.ReadLineAsync(patience.Token) is { } line)
        {
            if (line == expected)
                return;
        }
        Assert.Fail($"a watch ended: {await watch.StandardError.ReadToEndAsync(patience.Token)}");
    }
}
