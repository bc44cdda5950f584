using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Rpc;
using Etcd.Restoring.Offline.Recover;
using Etcd.TestKit.Disks;

namespace ClusterFaults.Faults;

/// <summary>Carries out one <see cref="PowerCut"/> on members of ours under load, and lets Go's etcd take over the files.</summary>
internal sealed class PowerCutRound(TestCluster cluster, string go, PowerCut plan)
{
    private const int Clients = 3, Progress = 100;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private ulong _applied;

    /// <summary>Entries that the sick member had applied, and that its log lacked after the cut.</summary>
    public long EntriesAhead { get; private set; }

    public int Answered { get; private set; }

    public async Task RunAsync()
    {
        await StartOursAsync();
        await using Load load = await Load.StartAsync(cluster, Clients, hasOperator: plan.Chore == Chore.Everything);
        await load.ProgressAsync(Progress);
        int host = (await cluster.LeaderAsync() ?? cluster.Members[0]).Host + (plan.LeaderIsSick ? 0 : 1);
        (MemberProcess sick, MemberProcess second) = (cluster.Members[host % 3], cluster.Members[(host + 1) % 3]);
        IReadOnlyList<MemberProcess> hit = plan.HitsAll ? cluster.Members : [sick];

        await SickenAndKillAsync(load, sick, second, hit);
        second.VolatileDisk!.Syncs.Heal();
        foreach (MemberProcess member in hit)
        {
            member.VolatileDisk!.LosePower();
            ulong saved = CheckFiles(member);
            if (member == sick)
                EntriesAhead = Math.Max((long)_applied - (long)saved, 0);
            member.Program = go;
        }

        // The healthy member comes last, so that it cannot supply a write that was acknowledged without a quorum.
        foreach (MemberProcess member in hit.Intersect([sick, second]))
            cluster.Start(member);
        await cluster.WaitUntilServingAsync(sick);
        cluster.Repair();
        await cluster.WaitUntilHealthyAsync();
        await load.ProgressAsync(Progress);
        await JudgeAsync(load);
    }

    /// <summary>Checks every page and record, and that the database is not ahead of the log, which Go's etcd would not notice.</summary>
    /// <returns>The last index of the log.</returns>
    private ulong CheckFiles(MemberProcess member)
    {
        var files = SurvivorDirectory.Read(RealFileSystem.Instance, member.DataDirectory, "", Keyring.None, CancellationToken.None);
        Assert.True(files.Damage is null, $"{member.Name}: {files.Damage}\n{cluster.Logs}");
        return files.Survivor!.LastIndex;
    }

    private async Task StartOursAsync()
    {
        foreach (MemberProcess member in cluster.Members)
        {
            member.Kill();
            member.Program = Programs.Ours;
        }
        // As variables, because Go's etcd ignores those that it does not know.
        bool sendsSnapshots = plan.Chore == Chore.ReceiveSnapshot;
        await cluster.StartAllAsync(
        [
            new("ETCD_CATCH_UP_FROM_DISK", sendsSnapshots ? "false" : "true"),
            new("ETCD_SNAPSHOT_CATCHUP_ENTRIES", sendsSnapshots ? "10" : "5000"),
        ]);
    }

    private async Task SickenAndKillAsync(Load load, MemberProcess sick, MemberProcess second, IReadOnlyList<MemberProcess> hit)
    {
        using EtcdClient client = cluster.Connect(sick, s_patience);
        using var killed = new CancellationTokenSource();
        if (plan.Chore == Chore.ReceiveSnapshot)
            await LeaveBehindAsync(load, sick);
        sick.VolatileDisk!.Syncs.Delay(plan.SyncDelay, plan.Files);
        cluster.Network.Heal();
        // In these two cases the member may have to wait for its disk.
        if (plan.Chore is not (Chore.ReceiveSnapshot or Chore.Everything))
            await GetAheadAsync(client, sick);
        var working = Task.WhenAll(DoChoreAsync(load, client, sick, killed.Token), FollowAppliedAsync(client, sick, killed.Token));
        await Task.Delay(plan.AfterMs / 2);
        if (plan.SecondDiskHangs)
            second.VolatileDisk!.Syncs.Delay(SyncDelayer.Forever);
        await Task.Delay(plan.AfterMs / 2);
        if (plan.RecoversMs is { } recovery)
        {
            sick.VolatileDisk.Syncs.Heal();
            await Task.Delay(recovery);
        }
        foreach (MemberProcess member in cluster.Members.Where(member => member != sick || plan.Chore != Chore.Stop))
            Assert.True(member.IsRunning, $"{member.Name} has exited\n{cluster.Logs}");
        MemberProcess.KillTogether(hit);
        await killed.CancelAsync();
        await working.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The calls fail with their member.
    }

    /// <summary>Keeps a member away until the others have dropped the entries that it needs, and starts it still cut off.</summary>
    private async Task LeaveBehindAsync(Load load, MemberProcess sick)
    {
        sick.StopInOrder();
        await load.ProgressAsync(20 * Progress);
        foreach (MemberProcess other in cluster.Members.Where(member => member != sick))
            cluster.Network.Cut(sick.Host, other.Host);
        cluster.Start(sick);
        await Task.Delay(500);
    }

    private async Task GetAheadAsync(EtcdClient client, MemberProcess sick)
    {
        for (int put = 0; put < 20; put++)
            await client.Kv.PutAsync("ahead", $"{put}");
        _applied = (await client.Maintenance.StatusAsync(sick.Endpoint)).RaftAppliedIndex;
    }

    private async Task FollowAppliedAsync(EtcdClient client, MemberProcess sick, CancellationToken killed)
    {
        while (true)
        {
            _applied = (await client.Maintenance.StatusAsync(sick.Endpoint, killed)).RaftAppliedIndex;
            await Task.Delay(20, killed);
        }
    }

    private Task DoChoreAsync(Load load, EtcdClient client, MemberProcess sick, CancellationToken killed) => plan.Chore switch
    {
        Chore.SaveSnapshot => client.Maintenance.SnapshotAsync(killed).CountAsync(killed).AsTask(),
        Chore.Compact => client.Kv.CompactAsync(load.SeenUpTo, isPhysical: true, killed),
        Chore.Defragment => client.Maintenance.DefragmentAsync(sick.Endpoint, killed),
        Chore.Stop => Task.Run(sick.BeginStop, killed),
        _ => Task.CompletedTask,
    };

    private async Task JudgeAsync(Load load)
    {
        IReadOnlyList<string> faults = await load.FinishAsync();
        Assert.True(faults.Count == 0, string.Join('\n', faults.Take(20)) + "\n" + cluster.Logs);
        Answered = load.Answered;
        Change[] newest = [.. load.Changes.Values.OrderByDescending(static one => one.Revision).DistinctBy(static one => one.Key)];
        foreach (MemberProcess member in cluster.Members)
        {
            using EtcdClient client = cluster.Connect(member, s_patience);
            long revision = (await client.Kv.PutAsync("new", member.Name)).Header.Revision;
            Assert.Equal(revision, Assert.Single((await client.Kv.RangeAsync("new")).Kvs).ModRevision);
            var request = new RangeRequest { Key = KeyRange.All.Key, RangeEnd = KeyRange.All.End, Revision = newest[0].Revision };
            var stored = (await client.Kv.RangeAsync(request)).Kvs
                .ToDictionary(static kv => kv.Key.ToStringUtf8(), static kv => Follower.Begin(kv.Value.ToStringUtf8()));
            Assert.All(newest, change => Assert.Equal(change.Value, stored.GetValueOrDefault(change.Key)));
        }
        Assert.Single((await cluster.HashesAsync()).Distinct());
    }
}
