using System.Diagnostics;
using ClusterFaults.Faults;
using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.TestKit;

namespace ClusterFaults;

/// <summary>In a cluster of three under load members die at every fail point, while the others are slow there, and start again. Nothing
/// acknowledged is lost, and who followed all changes saw each of them once.</summary>
public sealed class FailPointTests(ITestOutputHelper output)
{
    private const int Members = 3, Clients = 4;

    /// <summary>Requests between two deaths.</summary>
    private const int Progress = 60;

    /// <summary>Requests after which a member that was away needs a snapshot.</summary>
    private const int ProgressBeyondTheLog = 700;

    /// <summary>At these places an operation of the disk can be made to fail.</summary>
    private static readonly string[] s_diskFailures =
        ["beforeWriteMetaError", "defragOpenFileError", "defragdbFail", "lackOfDiskSpace", "mapError", "resizeFileError"];

    /// <summary>Only a member that starts, and needs a snapshot, passes these places. The load leads to all others.</summary>
    private static readonly string[] s_passedOnReturn =
    [
        "applyAfterOpenSnapshot", "applyBeforeOpenSnapshot", "beforePublishing", "raftAfterApplySnap", "raftAfterSaveSnap",
        "raftBeforeApplySnap", "raftBeforeSaveSnap",
    ];

    /// <summary>How long only the chosen member may die. Some places are passed only by a leader, or only by followers.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(700);

    [Fact]
    public async Task FailPoints_FireInAClusterOfThree_LoseNothing()
    {
        using TestCluster cluster = await TestCluster.StartAsync(
            Members, OurProgram.WithFailPoints,
            "--snapshot-count", "100", "--snapshot-catchup-entries", "10", "--backend-batch-interval", "10ms", "--bootstrap-defrag-threshold-megabytes", "1");
        using var control = new FailPointControl();
        string[] names = await control.NamesAsync(cluster.Members[0]);
        int rounds = RunLength.Rounds;
        string[] chosen = Choose(names);
        output.WriteLine($"To repeat this run: ETCD_CRASH_POINTS={string.Join(',', chosen)} ./dev test FailPointTests");
        Assert.NotEmpty(chosen);
        for (int round = 0; round < rounds; round++)
        {
            await using Load load = await Load.StartAsync(cluster, Clients);
            await FireAllAsync(cluster, control, load, chosen, round);
            IReadOnlyList<string> faults = await load.FinishAsync();
            output.WriteLine($"round {round + 1}: {load.Answered} answered, {load.Unanswered} not, {faults.Count} contradictions");
            Assert.True(faults.Count == 0, string.Join('\n', faults.Take(20)) + "\n" + cluster.Logs);
            Assert.Single((await cluster.HashesAsync()).Distinct());
        }
    }

    private static string[] Choose(string[] names) =>
        RunLength.FailPoints.Count > 0 ? [.. names.Where(RunLength.FailPoints.Contains)] : names;

    private async Task FireAllAsync(TestCluster cluster, FailPointControl control, Load load, string[] names, int round)
    {
        using var stopping = new CancellationTokenSource();
        Task leases = CheckpointedLease.RenewAsync(cluster, stopping.Token), roles = NewRoles.AddAsync(cluster, stopping.Token);
        int turn = round;
        foreach (string name in names)
        {
            MemberProcess member = cluster.Members[turn++ % Members];
            var time = Stopwatch.StartNew();
            await (s_passedOnReturn.Contains(name) ? DieOnReturnAsync(cluster, load, name) : DieAtAsync(cluster, control, member, name));
            await RecoverAsync(cluster, load);
            if (s_diskFailures.Contains(name))
            {
                await FailAtAsync(control, member, name, $"planted at {name} in round {round}");
                await RecoverAsync(cluster, load);
            }
            output.WriteLine($"{name}: {time.Elapsed.TotalSeconds:0.0} s");
        }
        await stopping.CancelAsync();
        await Task.WhenAll(leases, roles);
    }

    private static async Task RecoverAsync(TestCluster cluster, Load load)
    {
        await cluster.WaitUntilHealthyAsync(startsAgain: true);
        await load.ProgressAsync(Progress);
    }

    /// <summary>Lets one member die at a place where the others are slow; if it does not come by, whoever does.</summary>
    private static async Task DieAtAsync(TestCluster cluster, FailPointControl control, MemberProcess member, string name)
    {
        foreach (MemberProcess other in cluster.Members)
            await control.SetAsync(other, name, other == member ? "panic" : "sleep(20)");
        await Task.Run(() => member.WaitForEnd(s_headStart));
        foreach (MemberProcess other in HasPanicked(member, name) ? [] : cluster.Members)
            await control.SetAsync(other, name, "panic");
        await WaitForPanicAsync(cluster, name);
        foreach (MemberProcess other in cluster.Members)
            await control.ClearAsync(other, name);
    }

    /// <summary>Lets the leader die, and die again when it comes back to a cluster that has gone on without it: it needs a snapshot, and
    /// a leader that was just elected does not keep old entries for anybody.</summary>
    private static async Task DieOnReturnAsync(TestCluster cluster, Load load, string name)
    {
        await cluster.WaitUntilHealthyAsync(startsAgain: true); // One may have fallen late, and without two there is no majority.
        MemberProcess member = (await Wait.ForAsync(cluster.LeaderAsync, static leader => leader is not null))!;
        member.Kill();
        await load.ProgressAsync(ProgressBeyondTheLog);
        cluster.StartWith(member, $"{name}=panic");
        await WaitForPanicAsync(cluster, name);
    }

    /// <summary>Lets a disk operation fail until the member has logged that. It may then stop or go on.</summary>
    private static async Task FailAtAsync(FailPointControl control, MemberProcess member, string name, string error)
    {
        await control.SetAsync(member, name, $"return(\"{error}\")");
        await Wait.ForTextAsync(() => member.Log, error);
        await control.ClearAsync(member, name);
    }

    private static Task WaitForPanicAsync(TestCluster cluster, string name) =>
        Wait.UntilAsync(() => cluster.Members.Any(member => HasPanicked(member, name)), $"a member dies at {name}", () => cluster.Logs);

    private static bool HasPanicked(MemberProcess member, string name) =>
        member.WaitForEnd(TimeSpan.Zero) && member.LastRun.ExitCode == 2
            && member.Log.Contains($"failpoint panic: {name}", StringComparison.Ordinal);
}
