using System.Diagnostics;
using Crash.Faults;
using Crash.History;
using Crash.Hosts;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;

namespace Crash;

/// <summary>In a cluster of three under load members die at every fail point, while the others are slow there, and start again. Nothing
/// acknowledged is lost, and who followed all changes saw each of them once.</summary>
public sealed class FailPointTests(ITestOutputHelper output)
{
    private const int Members = 3, Clients = 4;

    /// <summary>A busy machine may come by too late, so each attempt waits longer.</summary>
    private const int Attempts = 3;

    /// <summary>Requests between two deaths.</summary>
    private const int Progress = 60;

    /// <summary>Requests after which a member that was away needs a snapshot.</summary>
    private const int ProgressBeyondTheLog = 700;

    /// <summary>At these places an operation of the disk can be made to fail.</summary>
    private static readonly string[] s_diskFailures =
        ["beforeWriteMetaError", "defragOpenFileError", "defragdbFail", "lackOfDiskSpace", "mapError", "resizeFileError"];

    /// <summary>For a cluster that hangs. A busy machine answers ten requests a second.</summary>
    private static readonly TimeSpan s_progressLimit = TimeSpan.FromMinutes(4);

    /// <summary>Most places are passed all the time; some only by a leader, or only by who starts or is behind.</summary>
    private static readonly TimeSpan s_reachLimit = TimeSpan.FromMilliseconds(700), s_startLimit = TimeSpan.FromSeconds(15);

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
        var figures = new FailPointFigures(chosen);
        for (int round = 0; round < rounds; round++)
        {
            await using Load load = await Load.StartAsync(cluster, Clients);
            await FireAllAsync(cluster, control, load, figures, round);
            IReadOnlyList<string> faults = await load.FinishAsync();
            output.WriteLine($"round {round + 1}: {load.Answered} answered, {load.Unanswered} not, {faults.Count} contradictions");
            Assert.True(faults.Count == 0, string.Join('\n', faults.Take(20)) + "\n" + cluster.Logs);
            Assert.Single((await cluster.HashesAsync()).Distinct());
        }
        output.WriteLine(figures.ToString());
        Assert.All(figures.Names, name => Assert.True(figures.Panics(name) >= rounds, $"{name} fired only {figures.Panics(name)} times"));
    }

    private static string[] Choose(string[] names) =>
        RunLength.FailPoints.Count > 0 ? [.. names.Where(RunLength.FailPoints.Contains)] : names;

    private static async Task FireAllAsync(TestCluster cluster, FailPointControl control, Load load, FailPointFigures figures, int round)
    {
        using var stopping = new CancellationTokenSource();
        Task leases = CheckpointedLease.RenewAsync(cluster, stopping.Token);
        int turn = round;
        foreach (string name in figures.Names.ToArray())
        {
            MemberProcess member = cluster.Members[turn++ % Members];
            bool died = false;
            for (int attempt = 0; attempt < Attempts && !died; attempt++)
            {
                TimeSpan patience = s_reachLimit * Math.Pow(4, attempt);
                died = await DieAtAsync(cluster, control, member, name, patience)
                    || await DieBehindAsync(cluster, load, name, s_startLimit * Math.Pow(2, attempt));
                await RecoverAsync(cluster, load);
            }
            if (died)
                figures.Panicked(name);
            if (s_diskFailures.Contains(name))
            {
                await control.SetAsync(member, name, "return(\"planted\")");
                await WaitForDeathAsync([member], s_reachLimit);
                await control.ClearAsync(member, name);
                figures.Failed(name);
                await RecoverAsync(cluster, load);
            }
        }
        await stopping.CancelAsync();
        await leases;
    }

    private static async Task RecoverAsync(TestCluster cluster, Load load)
    {
        await cluster.WaitUntilHealthyAsync(startsAgain: true);
        await load.ProgressAsync(Progress, s_progressLimit);
    }

    /// <summary>Lets one member die at a place where the others are slow; if it does not come by, whoever does.</summary>
    /// <returns>Whether one died.</returns>
    private static async Task<bool> DieAtAsync(
        TestCluster cluster, FailPointControl control, MemberProcess member, string name, TimeSpan patience)
    {
        foreach (MemberProcess other in cluster.Members)
            await control.SetAsync(other, name, other == member ? "panic" : "sleep(20)");
        if (!await WaitForDeathAsync([member], patience))
        {
            foreach (MemberProcess other in cluster.Members)
                await control.SetAsync(other, name, "panic");
            await WaitForDeathAsync(cluster.Members, patience);
        }
        foreach (MemberProcess other in cluster.Members)
            await control.ClearAsync(other, name);
        return cluster.Members.Any(other => HasPanicked(other, name)); // Also who came by a moment after the last look.
    }

    /// <summary>Lets the leader die, and die again when it comes back to a cluster that has gone on without it: it needs a snapshot, and
    /// a leader that was just elected does not keep old entries for anybody.</summary>
    private static async Task<bool> DieBehindAsync(TestCluster cluster, Load load, string name, TimeSpan patience)
    {
        await cluster.WaitUntilHealthyAsync(startsAgain: true); // One may have fallen late, and without two there is no majority.
        MemberProcess member = await cluster.LeaderAsync() ?? cluster.Members[0];
        if (name.StartsWith("defrag", StringComparison.Ordinal))
            await LeaveRoomAsync(cluster, member);
        member.Kill();
        await load.ProgressAsync(ProgressBeyondTheLog, s_progressLimit);
        cluster.StartWith(member, $"{name}=panic");
        bool died = await WaitForDeathAsync([member], patience) && HasPanicked(member, name);
        member.Kill(); // The place stays set in that process.
        return died;
    }

    /// <summary>Writes and overwrites enough for the next start of a member to find its database worth a copy without holes.</summary>
    private static async Task LeaveRoomAsync(TestCluster cluster, MemberProcess member)
    {
        using EtcdClient client = cluster.Connect(member, s_startLimit);
        string large = new('x', 1_000_000);
        for (int i = 0; i < 4; i++)
            await client.Kv.PutAsync("room", large, CancellationToken.None);
        await client.Kv.PutAsync("room", "", CancellationToken.None);
        long started = Stopwatch.GetTimestamp();
        StatusResponse status;
        do
        {
            await Task.Delay(20); // The load's operator compacts.
            status = await client.Maintenance.StatusAsync(member.Endpoint, CancellationToken.None);
        }
        while (status.DbSize - status.DbSizeInUse < 2_000_000 && Stopwatch.GetElapsedTime(started) < s_startLimit);
    }

    private static bool HasPanicked(MemberProcess member, string name) =>
        member.WaitForEnd(TimeSpan.Zero) && member.ExitCode == 2 && member.Log.Contains($"failpoint panic: {name}", StringComparison.Ordinal);

    private static async Task<bool> WaitForDeathAsync(IReadOnlyList<MemberProcess> members, TimeSpan limit)
    {
        long started = Stopwatch.GetTimestamp();
        while (members.All(static member => member.IsRunning))
        {
            if (Stopwatch.GetElapsedTime(started) > limit)
                return false;
            await Task.Delay(5);
        }
        return true;
    }
}
