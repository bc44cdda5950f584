using ClusterFaults.Hosts;

namespace ClusterFaults;

/// <summary>A firewall rule is added while the cluster runs.</summary>
public sealed class FirewallTests
{
    [Fact(Explicit = true)]
    public async Task Follower_WhosePeerPortDropsAllPackets_ServesOverItsOwnConnections()
    {
        using TestCluster cluster = await TestCluster.StartAsync(3, Programs.Ours);
        MemberProcess follower = cluster.Members[((await cluster.LeaderAsync())!.Host + 1) % 3];

        TestNetwork.Ip(
            "netns", "exec", cluster.Network.Namespace(follower.Host), "nft",
            "add table ip wall; add chain ip wall input { type filter hook input priority 0; }; "
            + $"add rule ip wall input tcp dport {follower.PeerPort} drop");
        await Task.Delay(TimeSpan.FromSeconds(10)); // Its streams are dead by then.

        using Etcd.Client.EtcdClient client = cluster.Connect(follower, TimeSpan.FromSeconds(5));
        long revision = (await client.Kv.PutAsync("key", "value")).Header.Revision;
        Assert.Equal(revision, Assert.Single((await client.Kv.RangeAsync("key")).Kvs).ModRevision);
    }
}
