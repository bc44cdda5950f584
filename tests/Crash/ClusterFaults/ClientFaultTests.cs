using System.Diagnostics;
using ClusterFaults.Clients;
using ClusterFaults.Faults;
using ClusterFaults.Hosts;

namespace ClusterFaults;

/// <summary>The watches, leases and locks of the client library, while members are killed and cut off.</summary>
public sealed class ClientFaultTests(ITestOutputHelper output)
{
    private const int FaultsOfShortRun = 2, FaultsPerLine = 25;

    [Fact]
    public async Task WatchesLeasesAndLocks_UnderFaults_KeepTheirPromises()
    {
        // Faults block threads while they wait for processes, and the sessions' timers must not wait for those.
        ThreadPool.SetMinThreads(Math.Max(16, Environment.ProcessorCount), 1);
        using TestCluster cluster = await TestCluster.StartAsync(3, Programs.Ours, "--snapshot-count", "500", "--bcrypt-cost", "4", "--auth-token-ttl", "5");
        await cluster.EnableAuthenticationAsync();
        var faults = new FaultPlan(cluster, new Random(RunLength.Seed));
        await using var load = new ClientLoad(cluster);
        await load.ProgressAsync();
        var time = Stopwatch.StartNew();
        while (faults.Struck < FaultsOfShortRun || time.Elapsed < RunLength.Soak)
        {
            await load.CompactAsync();
            load.History.Faults.Add((faults.Next, Stopwatch.GetTimestamp()));
            await faults.StrikeAsync();
            cluster.Repair();
            await cluster.WaitUntilHealthyAsync();
            await load.ProgressAsync();
            if (faults.Struck % FaultsPerLine == 0)
                output.WriteLine($"{time.Elapsed.TotalMinutes:0.0} min, {faults.Struck} faults: {load.History}");
        }
        await load.FinishAsync();

        IReadOnlyList<string> problems = ClientHistoryCheck.Judge(load.History);
        foreach (string line in load.History.RepeatedErrors.Select(static error => $"{error.Value} repeated steps of locks failed with {error.Key}").Concat(load.History.EarlyDeletes()))
            output.WriteLine(line);
        output.WriteLine(faults.Figures);
        output.WriteLine($"{time.Elapsed.TotalMinutes:0.0} min, {faults.Struck} faults: {load.History}, " +
            $"{load.History.Watches[0].Count} changes per watch, {problems.Count} contradictions");
        Assert.True(problems.Count == 0, $"seed {RunLength.Seed}\n" + string.Join('\n', problems.Take(20)) + "\n" + cluster.Logs);
    }
}
