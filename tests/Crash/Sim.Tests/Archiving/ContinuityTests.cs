using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>The chain goes on, whatever happens to members and bucket.</summary>
public sealed class ContinuityTests
{
    [Fact]
    public void AllMembersDestroyed_AtAnyPhase_LosesLessThanTwoSeconds()
    {
        var cluster = new ArchivingCluster();
        for (int tenths = 0; tenths < 25; tenths++)
        {
            cluster.Write(0.1);
            Assert.InRange(cluster.Restore(), cluster.Revision - 15, long.MaxValue);
        }
    }

    [Fact]
    public void WriterDies_AnotherGoesOn_WithoutGap()
    {
        var cluster = new ArchivingCluster();
        cluster.Write(3.5);
        SimMember first = cluster.Writer;
        first.CutPower();
        cluster.Write(6);
        Assert.NotSame(first, cluster.Writer);
        cluster.AssertWholeAndCurrent();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void PowerCut_WhileBucketIsDown_UnarchivedEntriesSurviveInTheLog(int members)
    {
        var cluster = new ArchivingCluster(members);
        cluster.Write(2);
        cluster.Bucket.IsUnreachable = static (_, _) => true;
        cluster.Write(10);
        cluster.Kill();
        cluster.Bucket.IsUnreachable = static (_, _) => false;
        cluster.Boot();
        cluster.AssertWholeAndCurrent();
    }

    [Fact]
    public void OrderlyStop_LastWrite_IsArchived()
    {
        var cluster = new ArchivingCluster();
        cluster.Write(2.3);
        foreach (SimMember member in cluster.Members)
        {
            member.IsWanted = false;
            member.Restart();
        }
        cluster.Idle(5);
        Assert.Empty(cluster.Statuses);
        Assert.Equal(cluster.Revision, cluster.Restore());
    }

    /// <summary>One of them leads, and in the other runs a member without the flag does.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void OneMemberArchives_WhoeverLeads_AllIsArchived(int archiving)
    {
        var cluster = new ArchivingCluster(settings: (i, options) => i == archiving ? options : options with { Archive = new() });
        cluster.Write(5);
        cluster.AssertWholeAndCurrent();
    }

    [Fact]
    public void WriterLosesTheBucket_AnotherGoesOn()
    {
        var cluster = new ArchivingCluster();
        int cutOff = cluster.Writer.Number;
        cluster.Bucket.IsUnreachable = (machine, _) => machine == cutOff;
        cluster.Write(10);
        Assert.InRange(cluster.Restore(), cluster.Revision - 15, long.MaxValue);
        cluster.Bucket.IsUnreachable = static (_, _) => false;
        cluster.AssertWholeAndCurrent();
    }

    [Fact]
    public void NewMember_ThatWaitsLongForItsData_ReportsNoLag()
    {
        var cluster = new ArchivingCluster();
        cluster.Write(5);
        SimMember learner = cluster.Join(seconds: 0);
        learner.Started += static started => started.Delays.StallApply(TimeSpan.FromSeconds(90));
        for (int second = 0; second < 120; second++)
        {
            cluster.Write(1);
            Assert.InRange(learner.Running?.Archive!.Lag.TotalSeconds ?? 0, 0, 30);
        }
        Assert.True(learner.Running!.Archive!.IsRead);
    }

    [Fact]
    public void BucketDown_WithinTheBound_EverySecondOfItIsRestored()
    {
        var cluster = new ArchivingCluster();
        cluster.Bucket.IsUnreachable = static (_, _) => true;
        cluster.Write(30);
        (DateTimeOffset then, long revision) = (cluster.Now, cluster.Revision);
        cluster.Write(30);
        Assert.All(cluster.Statuses, static status => Assert.InRange(status.Lag.TotalSeconds, 58, 61));
        Assert.All(cluster.Statuses, static status => Assert.Equal("start it", status.Problems[0].Fix));
        cluster.Bucket.IsUnreachable = static (_, _) => false;
        cluster.Idle(10);
        cluster.AssertWholeAndCurrent();
        Assert.InRange(cluster.Restore(new RecoveryTarget { Time = then }), revision - 11, revision);
    }

    [Fact]
    public void BucketDown_PastTheBound_WritesGoOnAndAGapIsRecorded()
    {
        var cluster = new ArchivingCluster(settings: static (_, options) => options with { LogBudget = static () => 200_000 });
        cluster.Write(3);
        cluster.Idle(2);
        long before = cluster.Revision;
        cluster.Bucket.IsUnreachable = static (_, _) => true;
        cluster.Write(30, valueBytes: 1000);
        Assert.Equal(0, cluster.RejectedPuts);
        Assert.All(cluster.Members, static member => Assert.InRange(member.Running!.LogBytes, 0, 60_000));
        cluster.Bucket.IsUnreachable = static (_, _) => false;
        cluster.Idle(40);
        cluster.Write(3);
        cluster.Idle(2);
        Assert.All(cluster.Statuses, static status => Assert.Equal([false, true], status.Spans.Select(static span => span.FollowsGap)));
        Assert.Equal((before, cluster.Revision), (cluster.Restore(new RecoveryTarget { Revision = before }), cluster.Restore()));
        ArchiveException inGap = Assert.Throws<ArchiveException>(() => cluster.Restore(new RecoveryTarget { Revision = before + 100 }));
        Assert.Contains("lies in a gap", inGap.Message, StringComparison.Ordinal);
        Assert.Contains($"--rev {before} ", inGap.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void LastSegmentDamaged_AtARestart_ChainGoesOnBehindIt()
    {
        var cluster = new ArchivingCluster(1);
        cluster.Write(3);
        cluster.Kill();
        cluster.Bucket.Objects[new ObjectNames(1).Segment(cluster.Timeline.Head.Sequence)] = [1, 2, 3];
        Assert.Equal(ArchiveError.Damaged, Assert.Throws<ArchiveException>(() => cluster.Restore()).Error);
        cluster.Boot();
        cluster.Idle(45);
        Assert.Equal(cluster.Revision, cluster.Restore());
    }

    [Theory]
    [InlineData("/", false)]
    [InlineData("/", true)]
    [InlineData("/log/", true)]
    public void ObjectsDeleted_WhileClusterRuns_AllMembersArchiveAgain(string folder, bool duringAnOutage)
    {
        var cluster = new ArchivingCluster();
        cluster.Write(3);
        cluster.Bucket.IsUnreachable = (_, _) => duringAnOutage;
        cluster.Write(10);
        foreach (string name in cluster.Bucket.Objects.Names.Where(name => name.Contains(folder, StringComparison.Ordinal)))
            cluster.Bucket.Objects[name] = null;
        cluster.Bucket.IsUnreachable = (machine, _) => duringAnOutage && machine > 0;
        cluster.Write(15);
        cluster.Bucket.IsUnreachable = static (_, _) => false;
        cluster.Write(60);
        cluster.Idle(3);
        Assert.Equal(cluster.Revision, cluster.Restore());
        Assert.All(cluster.Statuses, static status => Assert.Empty(status.Problems));
    }
}
