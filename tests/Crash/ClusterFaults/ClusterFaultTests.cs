using System.Diagnostics;
using ClusterFaults.Faults;
using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>Three members suffer what machines, disks, clocks and networks do to them, while clients write and read through all of
/// them.</summary>
public sealed class ClusterFaultTests(ITestOutputHelper output)
{
    private const int Members = 3, Clients = 6, ProgressAfterRepair = 60;

    /// <summary>Faults after which the history is judged and a new one begins, so that a long run does not fill the memory.</summary>
    private const int FaultsPerHistory = 36;

    [Fact]
    public async Task Faults_UnderLoad_LoseNothing()
    {
        SlowLine.Require();
        RealTool.Require("faketime", "faketime");
        // Without --max-wals, a long run fills the small disks with old segments of the log.
        using TestCluster cluster = await TestCluster.StartAsync(
            Members, Programs.Ours, HostKind.OwnDiskAndClock, "--snapshot-count", "500", "--max-wals", "1", "--max-snapshots", "1", "--bcrypt-cost", "4",
            AuditCheck.Flag);
        await cluster.EnableAuthenticationAsync();
        var faults = new FaultPlan(cluster, new Random(RunLength.Seed));
        long started = Stopwatch.GetTimestamp();
        do
        {
            await using Load load = await Load.StartAsync(cluster, Clients);
            int goal = faults.Struck + (RunLength.Soak > TimeSpan.Zero ? FaultsPerHistory : faults.Kinds);
            while (faults.Struck < goal)
            {
                await load.ProgressAsync(ProgressAfterRepair);
                await faults.StrikeAsync();
                cluster.Repair();
            }
            await JudgeAsync(cluster, load, $"{Stopwatch.GetElapsedTime(started).TotalMinutes:0.0} min, {faults.Struck} faults");
        }
        while (Stopwatch.GetElapsedTime(started) < RunLength.Soak);
        output.WriteLine(faults.Figures);
    }

    private async Task JudgeAsync(TestCluster cluster, Load load, string progress)
    {
        await cluster.WaitUntilHealthyAsync();
        await load.ProgressAsync(ProgressAfterRepair);
        IReadOnlyList<string> problems = [.. await load.FinishAsync(), .. await AuditCheck.JudgeAsync(cluster, load)];
        output.WriteLine($"{progress}: {load.Answered} answered, {load.Unanswered} not, {problems.Count} contradictions, disks {string.Join(", ", cluster.Members.Select(static member => member.Disk!.UsedMegabytes))} MB");
        Assert.True(problems.Count == 0, $"seed {RunLength.Seed}\n" + string.Join('\n', problems.Take(20)) + "\n" + cluster.Logs);
        Assert.Single((await cluster.HashesAsync()).Distinct());
    }
}
