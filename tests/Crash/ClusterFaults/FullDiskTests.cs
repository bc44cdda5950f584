using ClusterFaults.History;
using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ClusterFaults;

/// <summary>All members run out of disk: writes are refused as by a full quota, reads go on, and with room and etcd's usual fix the
/// cluster goes on as before.</summary>
public sealed class FullDiskTests
{
    private const int Members = 3, Clients = 4, Progress = 60, MostLargeWrites = 400;

    private static readonly TimeSpan s_progressLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task FullDisks_RefuseWritesWithNoSpace_AndRecoverWithRoom()
    {
        using TestCluster cluster = await TestCluster.StartAsync(Members, Programs.Ours, HostKind.OwnDiskAndClock);
        await using Load load = await Load.StartAsync(cluster, Clients);
        await load.ProgressAsync(Progress);
        foreach (MemberProcess member in cluster.Members)
            member.Disk!.Fill();

        EtcdClientException refusal = await Assert.ThrowsAsync<EtcdClientException>(() => WriteLargeAsync(cluster));
        Assert.Equal("etcdserver: no space left on device", refusal.Description);
        using EtcdClient client = cluster.Connect(cluster.Members[0], TimeSpan.FromSeconds(5));
        Assert.NotEmpty((await client.Kv.RangeAsync(KeyRange.All, CancellationToken.None)).Kvs);

        cluster.Repair();
        await cluster.WaitUntilHealthyAsync();
        await load.ProgressAsync(Progress); // Its operator lowers the alarm.
        await client.Kv.PutAsync("room", "again", CancellationToken.None);
        Assert.Empty(await load.FinishAsync());
        Assert.Single((await cluster.HashesAsync()).Distinct());
    }

    [Fact]
    public async Task FullDisk_DeletionAndCompaction_MakeRoom()
    {
        using TestCluster cluster = await TestCluster.StartAsync(1, Programs.Ours, HostKind.OwnDiskAndClock);
        using EtcdClient client = cluster.Connect(cluster.Members[0], s_progressLimit);
        using var patience = new CancellationTokenSource(2 * s_progressLimit);
        SmallDisk disk = cluster.Members[0].Disk!;
        await Wait.UntilAsync(() => Directory.GetFiles(disk.Path, "db.tmp.reserve", SearchOption.AllDirectories).Length != 0);
        for (int i = 0; i < 80; i++)
            await client.Kv.PutAsync($"old/{i}", new string('x', 1 << 20), patience.Token);
        await client.Maintenance.DefragmentAsync(cluster.Members[0].Endpoint, patience.Token); // Nothing is pending, and no page is free.
        disk.Fill();
        await Wait.UntilAsync(async () => !await IsWritableAsync(client));

        long revision = (await client.Kv.DeleteAsync(KeyRange.Prefix("old/"), patience.Token)).Header.Revision;
        await client.Kv.CompactAsync(revision, isPhysical: true, patience.Token);

        await Wait.UntilAsync(async () => await IsWritableAsync(client));
        Assert.Equal("new", Assert.Single((await client.Kv.RangeAsync(KeyRange.All, patience.Token)).Kvs).Key.ToStringUtf8());
    }

    private static async Task<bool> IsWritableAsync(EtcdClient client)
    {
        try
        {
            await client.Kv.PutAsync("new", new string('x', 200_000), CancellationToken.None);
            return true;
        }
        catch (EtcdClientException refusal) when (refusal.Description == "etcdserver: no space left on device")
        {
            return false;
        }
    }

    private static async Task WriteLargeAsync(TestCluster cluster)
    {
        using EtcdClient client = cluster.Connect(cluster.Members[0], TimeSpan.FromSeconds(10));
        string large = new('x', 1 << 20);
        for (int i = 0; i < MostLargeWrites; i++)
            await client.Kv.PutAsync($"large/{i}", large, CancellationToken.None);
    }
}
