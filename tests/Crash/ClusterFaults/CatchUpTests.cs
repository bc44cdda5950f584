using ClusterFaults.Hosts;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;

namespace ClusterFaults;

/// <summary>A follower returns after more was written than the leader's memory holds (docs/internals/catching-up.md).</summary>
public sealed class CatchUpTests
{
    private const string Verbose = "--log-level=info";

    [Theory]
    [InlineData(false)]
    [InlineData(true, Explicit = true)]
    public async Task Follower_KilledWhileItCatchesUp_GetsOnlyEntries(bool runsGo)
    {
        string program = runsGo ? RealTool.RequireEtcd35("etcd") : Programs.Ours;
        // Begun by the follower's program, so that the cluster has a version that it can run.
        using TestCluster cluster = await TestCluster.StartAsync(3, program, Verbose);
        MemberProcess follower = cluster.Members[0];
        foreach (MemberProcess member in cluster.Members.Skip(1).Where(_ => runsGo))
        {
            cluster.Replace(member, Programs.Ours);
            await cluster.WaitUntilHealthyAsync();
        }
        await WriteAsync(cluster, cluster.Members[1], megabytes: 20);
        await cluster.HashesAsync();
        follower.StopInOrder();
        await WriteAsync(cluster, cluster.Members[1], megabytes: 80);
        MemberProcess leader = (await cluster.LeaderAsync())!;

        cluster.Start(follower);
        await WaitForLineAsync(leader, "sending missed entries from the write-ahead log");
        follower.Kill();
        cluster.Start(follower);

        await cluster.WaitUntilHealthyAsync();
        Assert.Single((await cluster.HashesAsync()).Distinct());
        Assert.DoesNotContain("sending database snapshot", leader.Log, StringComparison.Ordinal);
    }

    [Fact(Explicit = true)]
    public async Task Disk_FullDuringTheCatchUp_AsksForRoom_AndLosesNothing()
    {
        RealTool.Require("faketime", "faketime");
        using TestCluster cluster = await TestCluster.StartAsync(3, Programs.Ours, HostKind.OwnDiskAndClock);
        MemberProcess follower = cluster.Members[0];
        await WriteAsync(cluster, follower, megabytes: 1);
        follower.StopInOrder();
        await WriteAsync(cluster, cluster.Members[1], megabytes: 80);
        follower.Disk!.Fill();

        cluster.Start(follower);
        await WaitForLineAsync(follower, "make room on that disk, and start it again");
        Assert.True(follower.WaitForEnd(TimeSpan.FromSeconds(30)));
        cluster.Repair();

        await cluster.WaitUntilHealthyAsync();
        Assert.Single((await cluster.HashesAsync()).Distinct());
    }

    /// <summary>The cut lasts until the part on its way has timed out, which takes 15 s.</summary>
    [Fact(Explicit = true)]
    public async Task Snapshot_CutOffUnderWrites_ResumesAndIsTheOnlyOne()
    {
        using TestCluster cluster =
            await TestCluster.StartAsync(3, Programs.Ours, Verbose, "--catch-up-from-disk=false", "--snapshot-catchup-entries=1");
        MemberProcess follower = cluster.Members[0];
        follower.StopInOrder();
        await WriteAsync(cluster, cluster.Members[1], megabytes: 400);
        MemberProcess leader = (await cluster.LeaderAsync())!;

        cluster.Start(follower);
        await WaitForLineAsync(follower, "receiving database snapshot");
        // A member that still reached the follower would become the leader, and send a snapshot of its own.
        foreach (MemberProcess other in cluster.Members.Skip(1))
            cluster.Network.Cut(follower.Host, other.Host);
        await WriteAsync(cluster, leader, megabytes: 200);
        await WaitForLineAsync(leader, "a database snapshot is interrupted");
        cluster.Repair();

        await cluster.WaitUntilHealthyAsync();
        Assert.Single((await cluster.HashesAsync()).Distinct());
        Assert.Equal(2, follower.Log.Split("receiving database snapshot").Length);
        Assert.Contains("sending missed entries from the write-ahead log", leader.Log, StringComparison.Ordinal);
    }

    private static async Task WriteAsync(TestCluster cluster, MemberProcess through, int megabytes)
    {
        using EtcdClient client = cluster.Connect(through, TimeSpan.FromSeconds(30));
        byte[] value = new byte[250_000];
        for (int i = 0; i < 4 * megabytes; i++)
        {
            Random.Shared.NextBytes(value);
            await client.Kv.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8($"k{i}"), Value = ByteString.CopyFrom(value) });
        }
    }

    private static Task WaitForLineAsync(MemberProcess member, string line) => Wait.ForTextAsync(() => member.Log, line);
}
