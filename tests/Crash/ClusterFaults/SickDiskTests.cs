using System.Diagnostics;
using ClusterFaults.Faults;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace ClusterFaults;

/// <summary>A member serves ahead of its slow or hung disk, and its files are fit for Go's etcd whenever the power fails.</summary>
public sealed class SickDiskTests(ITestOutputHelper output)
{
    [Fact]
    public async Task PowerCut_WhileAheadOfAHungLog_GoTakesOverWithEveryWrite()
    {
        var plan = new PowerCut(SyncDelayer.Forever, PowerCut.LogFiles, Chore.Compact, 600) { HitsAll = true, SecondDiskHangs = true };

        Assert.Equal(1, await CutPowerAsync([plan]));
    }

    /// <summary>The proof that these power cuts lose what was not synced.</summary>
    [Theory]
    [InlineData("--unsafe-no-fsync=false", 1)]
    [InlineData("--unsafe-no-fsync=true", 0)]
    public async Task PowerCut_RightAfterAWrite_KeepsItOnlyWithSyncs(string flag, int keptKeys)
    {
        using TestCluster cluster = await TestCluster.StartAsync(1, Programs.Ours, HostKind.VolatileDisk, flag);
        MemberProcess member = cluster.Members[0];
        RealTool.Run("/usr/bin/env", ["sync", "--file-system", member.DataDirectory]).Succeeded();
        using EtcdClient before = cluster.Connect(member, Wait.Limit), after = cluster.Connect(member, Wait.Limit);
        await before.Kv.PutAsync("key", "value", CancellationToken.None);

        member.Kill();
        member.VolatileDisk!.LosePower();

        await cluster.StartAllAsync([]);
        Assert.Equal(keptKeys, (await after.Kv.RangeAsync("key", CancellationToken.None)).Count);
    }

    [Fact(Explicit = true)]
    public async Task OkToStop_ADiskOfAnIdleClusterBecomesSlow_SaysNo()
    {
        using TestCluster cluster = await TestCluster.StartAsync(3, Programs.Ours, HostKind.VolatileDisk);
        MemberProcess leader = (await cluster.LeaderAsync())!, sick = cluster.Members[(leader.Host + 1) % 3];
        sick.VolatileDisk!.Syncs.Delay(TimeSpan.FromMilliseconds(200));

        ToolResult result = RealTool.Run(OurProgram.Native("etcdctl"), ["--endpoints", leader.Endpoint, "member", "ok-to-stop", leader.Name]);

        Assert.Contains($"{sick.Name} has a slow disk", result.Output, StringComparison.Ordinal);
        Assert.Equal(1, result.ExitCode);
    }

    /// <summary>The steps of docs/operate/slow-members.md.</summary>
    [Fact(Explicit = true)]
    public async Task Doctor_AfterTenListsOfAlarms_FindsTheSlowDiskOfAnIdleCluster()
    {
        using TestCluster cluster = await TestCluster.StartAsync(3, Programs.Ours, HostKind.VolatileDisk);
        MemberProcess leader = (await cluster.LeaderAsync())!, sick = cluster.Members[(leader.Host + 1) % 3];
        sick.VolatileDisk!.Syncs.Delay(TimeSpan.FromMilliseconds(200));
        const string Steps = """for i in $(seq 10); do "$@" alarm list; sleep 1; done; "$@" doctor""";

        ToolResult result = RealTool.Run("/bin/sh", ["-c", Steps, "sh", OurProgram.Native("etcdctl"), "--endpoints", leader.Endpoint]);

        Assert.Contains($"{sick.Name} has a slow disk", result.Output, StringComparison.Ordinal);
    }

    [Fact(Explicit = true)]
    public async Task StrictAuditLog_ItsCheckpointHangsInTheDataDirectory_WritesGoOn()
    {
        using var folder = new TempDirectory();
        using TestCluster cluster = await TestCluster.StartAsync(
            1, Programs.Ours, HostKind.VolatileDisk, $"--audit-log-path={folder.Combine("log")}", "--audit-log-mode=blocking-strict");
        using EtcdClient client = cluster.Connect(cluster.Members[0], TimeSpan.FromSeconds(5));
        cluster.Members[0].VolatileDisk!.Syncs.Delay(SyncDelayer.Forever, "checkpoint");

        // A checkpoint is due every ten seconds.
        for (var time = Stopwatch.StartNew(); time.Elapsed < TimeSpan.FromSeconds(12); await Task.Delay(100))
            Assert.InRange(await TimePutAsync(client, "key"), 0, 4000);
    }

    [Fact(Explicit = true)]
    public async Task PowerCuts_DuringEveryChore_GoTakesOverWithEveryWrite()
    {
        (var random, var time, Chore[] chores) = (new Random(RunLength.Seed), Stopwatch.StartNew(), Enum.GetValues<Chore>());
        IEnumerable<PowerCut> plans = Enumerable.Range(0, int.MaxValue)
            .TakeWhile(round => round < chores.Length || time.Elapsed < RunLength.Soak)
            .Select(round => PowerCut.Choose(random, chores[round % chores.Length]));

        Assert.NotEqual(0, await CutPowerAsync(plans));
    }

    [Theory(Explicit = true)]
    [InlineData("leader")]
    [InlineData("follower")]
    public async Task HungDisk_AMinuteOf500WritesASecond_NoneFails(string role)
    {
        const int Rate = 500, Puts = 60 * Rate;
        using TestCluster cluster = await TestCluster.StartAsync(3, Programs.Ours, HostKind.VolatileDisk);
        MemberProcess sick = cluster.Members[((await cluster.LeaderAsync())!.Host + (role == "leader" ? 0 : 1)) % 3];
        using EtcdClient client = cluster.Connect(sick, TimeSpan.FromSeconds(5));
        sick.VolatileDisk!.Syncs.Delay(SyncDelayer.Forever);

        // The puts are sent on schedule, because a writer that waited would slow down with the member.
        List<Task<double>> puts = [];
        for (var time = Stopwatch.StartNew(); puts.Count < Puts; await Task.Delay(1))
        {
            while (puts.Count < Math.Min(time.Elapsed.TotalSeconds * Rate, Puts))
                puts.Add(TimePutAsync(client, $"key/{puts.Count}"));
        }
        Exception? failure = await Record.ExceptionAsync(() => Task.WhenAll(puts));

        Assert.True(failure is null, $"put {puts.FindIndex(static put => !put.IsCompletedSuccessfully)}: {failure}\n{cluster.Logs}");
        double[] sorted = [.. (await Task.WhenAll(puts)).Order()];
        output.WriteLine($"median {sorted[Puts / 2]:F1} ms, p99 {sorted[Puts * 99 / 100]:F0} ms, slowest {sorted[^1]:F0} ms");
        var count = new RangeRequest { Key = KeyRange.All.Key, RangeEnd = KeyRange.All.End, CountOnly = true };
        RangeResponse all = await client.Kv.RangeAsync(count);
        Assert.Equal((Puts, Puts + 1), (all.Count, all.Header.Revision));
        sick.VolatileDisk.Syncs.Heal();
        Assert.Single((await cluster.HashesAsync()).Distinct());
    }

    /// <summary>Explicit, because a <c>sync</c> by any other program on the machine would save the write.</summary>
    [Theory(Explicit = true)]
    [InlineData("oflag=noatime")]
    [InlineData("oflag=direct")]
    public void VolatileDisk_LosesPower_KeepsOnlyWhatWasSynced(string kindOfWrite)
    {
        using var folder = new TempDirectory();
        using var disk = new VolatileDisk(folder.Combine("disk"));
        string file = folder.Combine("disk/file");
        string[] writeBlock = ["dd", "if=/dev/urandom", $"of={file}", "bs=4k", "count=1", kindOfWrite];
        RealTool.Run("/usr/bin/env", [.. writeBlock, "conv=fsync"]).Succeeded();
        byte[] synced = File.ReadAllBytes(file);
        RealTool.Run("/usr/bin/env", [.. writeBlock, "conv=notrunc"]).Succeeded();

        disk.LosePower();

        Assert.Equal(synced, File.ReadAllBytes(file));
    }

    private static async Task<double> TimePutAsync(EtcdClient client, string key)
    {
        long sent = Stopwatch.GetTimestamp();
        await client.Kv.PutAsync(key, new string('v', 256));
        return Stopwatch.GetElapsedTime(sent).TotalMilliseconds;
    }

    /// <returns>The number of cuts at which the sick member was ahead of its disk.</returns>
    private async Task<int> CutPowerAsync(IEnumerable<PowerCut> plans)
    {
        Assert.SkipWhen(RunLength.Encrypts, "Go's etcd cannot read encrypted files");
        string go = RealTool.RequireEtcd35("etcd");
        using TestCluster cluster = await TestCluster.StartAsync(3, go, HostKind.VolatileDisk, "--snapshot-count=100", "--log-level=info");
        // Go's members found the cluster and ours hold its version, because Go's etcd rejects the files of a newer one.
        await AgreedVersion.WaitAsync(cluster.Members[0].Endpoint);
        (int cuts, int cutsAhead, long answered) = (0, 0, 0);
        foreach (PowerCut plan in plans)
        {
            output.WriteLine($"{DateTime.UtcNow:T} cut {++cuts}: {plan}");
            var round = new PowerCutRound(cluster, go, plan);
            if (await Record.ExceptionAsync(round.RunAsync) is { } failure)
                Assert.Fail($"cut {cuts} of seed {RunLength.Seed}: {plan}\nThe whole logs are in {cluster.KeepLogs()}\n{failure}");
            output.WriteLine($"  its log lacked {round.EntriesAhead} entries that it had applied");
            (cutsAhead, answered) = (cutsAhead + Math.Sign(round.EntriesAhead), answered + round.Answered);
        }
        output.WriteLine($"{cuts} power cuts, {cutsAhead} of them ahead of the disk; {answered} responses judged");
        return cutsAhead;
    }
}
