using Etcd.Server.Boot;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Boot;

/// <summary>Members whose first start went wrong, and members that lost what they had.</summary>
public sealed class FirstStartTests
{
    /// <summary>Nobody has heard of the member yet, so corrected settings count; in Go's etcd the first ones stay for ever.</summary>
    [Fact]
    public async Task Start_AfterOneThatMetNobody_TakesTheNewSettings()
    {
        await using var cluster = new TestCluster();
        Member mistaken = await cluster.StartOneAsync("a", TestCluster.InitialCluster("a", "x", "y"));
        Assert.False(mistaken.Ready.IsCompleted);
        await cluster.StopAsync("a");
        Member corrected = await cluster.StartOneAsync("a", TestCluster.InitialCluster("a"));
        await corrected.Ready.WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None);
        Assert.NotEqual(mistaken.ClusterId, corrected.ClusterId);
        await corrected.PutSoonAsync("k");
    }

    /// <summary>It would vote a second time in a term, or miss entries that the leader believes it has.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Start_WithoutTheDataOfAKnownMember_IsRefusedWithTheCommandsThatReplaceIt(bool joins)
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        ulong id = cluster["c"].MemberId;
        string folder = "";
        await cluster.StopAsync("c");
        BootException refusal = await Assert.ThrowsAsync<LostLogException>(() => cluster.StartOneAsync(
            "c", TestCluster.InitialCluster("a", "b", "c"), joins, options => options with { DataDirectory = folder = options.DataDirectory + "-lost" }));
        Assert.Equal($"member {id:x} has already been bootstrapped", refusal.Message);
        Assert.Matches($"1\\. etcdctl --endpoints=http://.:2379,http://.:2379 member remove {id:x}; 2\\. etcdctl .* member add c --peer-urls=http://c:2380; 3\\. start this server with --initial-cluster-state=existing", refusal.Fix);
        Assert.False(Directory.Exists(folder));
    }
}
