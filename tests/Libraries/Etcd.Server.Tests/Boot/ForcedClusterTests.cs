using Etcd.Server.Tests.Clusters;
using Etcd.Server.Tests.Crashes;
using Etcd.Server.Boot;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Boot;

public sealed class ForcedClusterTests
{
    [Fact]
    public async Task ForceNewCluster_AfterAPowerCut_KeepsTheLastAcknowledgedWrite()
    {
        var disk = new CrashDisk(1);
        MemberOptions options = LoneMember.Options;
        options.Backend.BatchInterval = TimeSpan.FromHours(1);
        await using Member member = await LoneMember.StartAsync(disk, options: options);
        await member.Ready;
        long revision = await member.PutAsync("last");

        await using Member forced = await LoneMember.StartAsync(disk.AfterPowerCut(1), options: options with { ForceNewCluster = true });
        await forced.Ready;

        Assert.Equal(revision, forced.Kv.CurrentRevision);
    }

    [Fact]
    public async Task ForceNewCluster_LeftOnAfterAnotherMemberWasAdded_DoesNotSplitTheCluster()
    {
        static MemberOptions Forced(MemberOptions options) => options with { ForceNewCluster = true };

        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b");
        await cluster.StopAsync("b");
        for (int start = 0; start < 2; start++)
        {
            await cluster.StopAsync("a");
            await (await cluster.StartOneAsync("a", "", settings: Forced)).Ready;
        }
        await cluster["a"].ChangeMembershipAsync(new(MembershipAction.AddLearner, 0, [TestCluster.PeerUrl("c")]), CancellationToken.None);
        await cluster.StopAsync("a");

        BootException rejection = await Assert.ThrowsAsync<BootException>(() => cluster.StartOneAsync("a", "", settings: Forced));

        Assert.Contains("still set from the last start", rejection.Message, StringComparison.Ordinal);
        await (await cluster.StartOneAsync("a", "")).Ready;
        Assert.Equal(2, cluster["a"].Cluster.Current.Members.Count);
        await cluster.StopAsync("a");
        await (await cluster.StartOneAsync("a", "", settings: Forced)).Ready;
        Assert.Single(cluster["a"].Cluster.Current.Members);
    }

    /// <param name="snapshotCount">With a small one, the snapshot says that it is a learner; otherwise an entry does.</param>
    [Theory]
    [InlineData(2ul)]
    [InlineData(10_000ul)]
    public async Task ForceNewCluster_OnALearner_MakesItTheOnlyVoter(ulong snapshotCount)
    {
        await using var cluster = new TestCluster { Settings = options => options with { SnapshotCount = snapshotCount } };
        await cluster.StartAsync("a");
        await cluster["a"].ChangeMembershipAsync(
            new MembershipRequest(MembershipAction.AddLearner, 0, [TestCluster.PeerUrl("l")]), default);
        await (await cluster.StartOneAsync("l", TestCluster.InitialCluster("a", "l"), joins: true)).Ready;
        long revision = 0;
        for (int i = 0; i < 10; i++)
            revision = await cluster["a"].PutAsync("k");
        await cluster.AssertSameStateAsync();
        await cluster.StopAsync("l");
        await cluster.StopAsync("a");

        foreach (bool forces in (bool[])[true, true, false])
        {
            Member alone = await cluster.StartOneAsync("l", "", settings: options => options with { ForceNewCluster = forces });
            await alone.Ready.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
            Assert.False(Assert.Single(alone.Cluster.Current.Members).IsLearner);
            Assert.Equal(++revision, await alone.PutAsync("after"));
            await cluster.StopAsync("l");
        }
    }
}
