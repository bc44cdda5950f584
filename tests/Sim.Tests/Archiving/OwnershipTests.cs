using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>Two clusters never write one history.</summary>
public sealed class OwnershipTests
{
    [Fact]
    public void OtherCluster_SameUrl_IsRejected()
    {
        var first = new ArchivingCluster();
        var second = new ArchivingCluster(settings: static (_, options) => options with { InitialClusterToken = "other" }, beside: first);
        second.Write(5);
        first.Write(2);
        AssertRejected(second);
        first.AssertWholeAndCurrent();
    }

    /// <summary>The same peer URLs and token give the same cluster id.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void ClusterLostAllDisks_StartsEmptyAndOvertakesTheArchive_IsRejected(bool whileBucketIsDown)
    {
        var lost = new ArchivingCluster();
        lost.Write(3);
        lost.Idle(2);
        lost.Kill();
        IReadOnlyList<string> objects = lost.Bucket.Objects.Names;
        lost.Bucket.IsUnreachable = (_, _) => whileBucketIsDown;
        var empty = new ArchivingCluster(settings: static (_, options) => options with { LogBudget = static () => 20_000 }, beside: lost);
        empty.Write(30, valueBytes: 100);
        lost.Bucket.IsUnreachable = static (_, _) => false;
        empty.Write(60, valueBytes: 100);
        Assert.Equal(lost.Timeline.Name.ClusterId, empty.Members[0].Running!.ClusterId);
        AssertRejected(empty);
        Assert.Equal(objects, lost.Bucket.Objects.Names);
    }

    [Fact]
    public void RestoredCluster_BeginsATimeline_OnlyWhenTheOldOneHasEnded()
    {
        var old = new ArchivingCluster();
        old.Write(2);
        var restored = new ArchivingCluster(settings: static (_, options) => options with { InitialClusterToken = "new" }, beside: old);
        restored.Kill();
        foreach (SimMember member in restored.Members)
            Claim.Restored.Write(member.Disk, "/data/member");
        restored.Boot();
        restored.Write(60);
        Assert.Single(Restored.Timelines(old.Bucket.Objects));
        Assert.All(restored.Statuses, static status => Assert.Matches("another cluster still writes", status.Problems[0].Message));
        old.Kill();
        restored.Write(40);
        restored.Idle(2);
        Assert.All(restored.Statuses, static status => Assert.Equal((2, 0), (status.Timeline, status.Problems.Count)));
        Assert.Equal((restored.Revision, old.Revision), (restored.Restore(), restored.Restore(new RecoveryTarget { Timeline = 1 })));

        old.Boot();
        old.Write(10);
        old.Idle(2);
        Assert.Equal(old.Revision, old.Restore(new RecoveryTarget { Timeline = 1 }));
        Assert.Contains("two clusters", Assert.Throws<ArchiveException>(() => old.Restore()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void EarlierTimeline_Ended_IsDeletedAfterTheRetention()
    {
        var cluster = new ArchivingCluster(1, static (_, options) =>
            options with { Archive = options.Archive with { Retention = TimeSpan.FromSeconds(60) } });
        cluster.Kill();
        cluster.Members[0].Options.ForceNewCluster = true;
        cluster.Boot();
        cluster.Idle(70);
        Assert.Equal([1, 2], Restored.Timelines(cluster.Bucket.Objects).Select(static each => each.Name.Number));
        cluster.Idle(100);
        Assert.All(cluster.Bucket.Objects.Names, static name => Assert.StartsWith("timeline-0002/", name, StringComparison.Ordinal));
    }

    /// <summary>It has the same id and the chain's last entry, and may be a copy of a cluster that still runs.</summary>
    [Fact]
    public void ForcedCluster_NeverContinuesItsFormerTimeline()
    {
        var cluster = new ArchivingCluster(1);
        cluster.Write(2);
        cluster.Idle(2);
        (SimMember member, long last) = (cluster.Members[0], cluster.Timeline.Head.Sequence);
        foreach (bool isForced in new[] { true, false })
        {
            cluster.Kill();
            member.Options.ForceNewCluster = isForced;
            cluster.Boot();
            cluster.Write(10);
        }
        cluster.Write(30);
        Assert.Equal(last, Restored.Timelines(cluster.Bucket.Objects)[0].Head.Sequence);
        Assert.Equal(2, cluster.Statuses.Single().Timeline);
    }

    private static void AssertRejected(ArchivingCluster cluster)
    {
        Assert.Equal(0, cluster.RejectedPuts);
        Assert.All(cluster.Statuses, static status =>
        {
            Assert.Contains("holds the history of another cluster", Assert.Single(status.Problems).Message, StringComparison.Ordinal);
            Assert.Empty(status.Spans);
            Assert.True(status.Lag > TimeSpan.FromSeconds(5));
        });
    }
}
