using System.Diagnostics;
using ClusterFaults.Faults;
using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>A live cluster of Go members becomes one of ours, member by member on the same data directories, and back, while clients
/// write and read through all members.</summary>
public sealed class ReplacementTests(ITestOutputHelper output)
{
    private const int Members = 3, Clients = 4, Progress = 100;

    [Fact]
    public async Task Etcd34_ReplacedByOurs_LosesNothing() => await ReplaceAsync(RealTool.Require("etcd", "etcd-server"), Programs.Ours);

    [Fact]
    public async Task Etcd35_ReplacedByOursAndBack_LosesNothing()
    {
        string go = RealTool.RequireEtcd35("etcd");
        await ReplaceAsync(go, Programs.Ours, go);
    }

    /// <summary>Go's members pass a forwarded write on to the next leader, so proposing it again would apply it twice.</summary>
    [Fact(Explicit = true)]
    public async Task MixedCluster_UnderFaults_AppliesNothingTwice()
    {
        string go = RealTool.RequireEtcd35("etcd");
        using TestCluster cluster = await TestCluster.StartAsync(Members, go, "--snapshot-count", "300");
        var random = new Random(RunLength.Seed);
        var plan = new FaultPlan(cluster, random);
        long started = Stopwatch.GetTimestamp();
        do
        {
            await using Load load = await Load.StartAsync(cluster, Clients);
            string[] programs = [go, Programs.Ours, random.Next(3) == 0 ? go : Programs.Ours];
            random.Shuffle(programs);
            foreach ((MemberProcess member, string program) in cluster.Members.Zip(programs))
            {
                cluster.Replace(member, program);
                await cluster.WaitUntilHealthyAsync();
            }
            for (int fault = 0; fault < plan.Kinds; fault++)
            {
                await plan.StrikeAsync();
                cluster.Repair();
                await load.ProgressAsync(Progress);
            }
            await cluster.WaitUntilHealthyAsync();
            await JudgeAsync(cluster, load);
        }
        while (Stopwatch.GetElapsedTime(started) < RunLength.Soak);
        output.WriteLine(plan.Figures);
    }

    private async Task ReplaceAsync(string first, params string[] next)
    {
        using TestCluster cluster = await TestCluster.StartAsync(Members, first, "--snapshot-count", "300");
        await using Load load = await Load.StartAsync(cluster, Clients);
        await load.ProgressAsync(Progress);
        foreach (string program in next)
        {
            foreach (MemberProcess member in cluster.Members)
            {
                cluster.Replace(member, program);
                await cluster.WaitUntilHealthyAsync();
                await load.ProgressAsync(Progress);
                Assert.Single((await cluster.HashesAsync()).Distinct());
            }
        }
        await JudgeAsync(cluster, load);
    }

    private async Task JudgeAsync(TestCluster cluster, Load load)
    {
        IReadOnlyList<string> faults = await load.FinishAsync();
        output.WriteLine($"{load.Answered} answered, {load.Unanswered} not");
        Assert.True(faults.Count == 0, string.Join('\n', faults.Take(20)) + "\n" + cluster.Logs);
        Assert.Single((await cluster.HashesAsync()).Distinct());
    }
}
