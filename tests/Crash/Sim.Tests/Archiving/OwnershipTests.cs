using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Server;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Cluster;
using Etcd.TestKit.Disks;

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

    [Fact]
    public void OtherCluster_WhileTheArchiveGrows_IsNotToldToRestoreOrTakeOver()
    {
        var first = new ArchivingCluster(1);
        var second = new ArchivingCluster(1, static (_, options) => options with { InitialClusterToken = "other" }, first);
        first.Idle(20);
        Assert.DoesNotMatch("restore|take-over", second.Statuses.Single().Problems[0].Fix);
        first.Kill();
        second.Idle(40);
        Assert.Matches("^if this is a copy.*etcdutl restore.*`archive-take-over: 1-", second.Statuses.Single().Problems[0].Fix);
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
    public void RestoredCluster_WhoseOriginalLivedOn_BeginsATimelineOnlyWithTheCode()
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
        restored.Write(60);
        Assert.Single(Restored.Timelines(old.Bucket.Objects));

        TakeOver(restored);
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
    public void MemberThatJoinsARestoredCluster_BeforeItsTimelineBegins_IsNotRejected()
    {
        var old = new ArchivingCluster();
        old.Write(2);
        old.Kill();
        var restored = new ArchivingCluster(1, static (_, options) => options with { InitialClusterToken = "new" }, beside: old);
        restored.Kill();
        Claim.Restored.Write(restored.Members[0].Disk, "/data/member");
        restored.Boot();
        restored.Write(3);

        SimMember learner = restored.Join(seconds: 0);

        for (int step = 0; step < 100; step++)
        {
            restored.Idle(0.05);
            Assert.DoesNotContain(
                learner.Running?.Archive?.Problems ?? [],
                static problem => problem.Message.Contains("another cluster", StringComparison.Ordinal));
        }
        restored.Write(40);
        Assert.All(restored.Statuses, static status => Assert.Equal((2, 0), (status.Timeline, status.Problems.Count)));
    }

    /// <summary>It has the claim and the chain's last entry, and the original is silent.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    public void CopiedFolders_WriteNothing_UntilTheOperatorGivesTheCode(int members, bool isForced)
    {
        ulong folder = 1;
        var cluster = new ArchivingCluster(members, (_, options) =>
            options with { Archive = options.Archive with { IdentifyFolder = _ => folder } });
        cluster.Write(2);
        cluster.Idle(2);
        cluster.Kill();
        cluster.Idle(2);
        (IReadOnlyList<string> objects, long last) = (cluster.Bucket.Objects.Names, cluster.Timeline.Head.Sequence);

        (folder, cluster.Members[0].ForcesNewCluster) = (2, isForced);
        cluster.Boot();
        cluster.Write(60);

        Assert.Equal(objects, cluster.Bucket.Objects.Names);
        Assert.All(cluster.Statuses, static status => Assert.Matches("copied or moved", Assert.Single(status.Problems).Message));
        TakeOver(cluster);
        cluster.Idle(2);
        Assert.Equal(last, Restored.Timelines(cluster.Bucket.Objects)[0].Head.Sequence);
        Assert.All(cluster.Statuses, static status => Assert.Equal((2, 0), (status.Timeline, status.Problems.Count)));
        Assert.Equal(cluster.Revision, cluster.Restore());
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(9, false)]
    public void ClaimWithoutAPlace_CountsOnlyAtTheListedAddress(int address, bool continues)
    {
        var cluster = new ArchivingCluster(1);
        cluster.Kill();
        cluster.Idle(2);
        (SimMember member, SegmentHeader last) = (cluster.Members[0], cluster.Timeline.Head);
        new Claim(ArchiveObject.Version, last.Timeline).Write(member.Disk, "/data/member");
        member.Options.PeerUrls = [Runs.World.PeerUrl(address)];

        cluster.Boot();
        cluster.Idle(45);

        Assert.Equal(continues, cluster.Timeline.Head != last);
    }

    [Fact]
    public void Folders_MovedOneAfterTheOther_ContinueTheTimeline()
    {
        ulong[] folders = [1, 1, 1];
        var cluster = new ArchivingCluster(settings: (i, options) =>
            options with { Archive = options.Archive with { IdentifyFolder = _ => folders[i] } });

        foreach (SimMember member in cluster.Members)
        {
            member.Kill();
            folders[member.Number] = 2;
            cluster.Boot();
            cluster.Idle(5);
            cluster.Write(5);
        }

        cluster.AssertWholeAndCurrent();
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

    /// <summary>Its log has the last entry of the former timeline, and it has no claim that says that the cluster has left that.</summary>
    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("0badcafe")]
    public void MemberThatJoinsAForcedCluster_NeverContinuesTheFormerTimeline(string? foundersUrlHash)
    {
        (ArchivingCluster cluster, SegmentHeader left) = Force(foundersUrlHash);
        cluster.Join();
        AssertLeft(cluster, left);
    }

    [Fact]
    public void MemberOfAForcedCluster_CannotAskForTheClaim_NeverContinuesTheFormerTimeline()
    {
        (ArchivingCluster cluster, SegmentHeader left) = Force();
        SimMember newcomer = cluster.Join();
        cluster.Kill();
        newcomer.Disk.DeleteFile($"/data/member/{Claim.FileName}");
        newcomer.Boot(TimeSpan.Zero);
        cluster.Idle(5);
        cluster.Boot();
        AssertLeft(cluster, left);
    }

    [Fact]
    public void MemberThatJoinsAForcedCluster_APeerClaimsTheFormerTimeline_NeverContinuesIt()
    {
        (ArchivingCluster cluster, SegmentHeader left) = Force();
        cluster.Bucket.IsUnreachable = static (machine, _) => machine == 1;
        SimMember outdated = cluster.Join();
        outdated.Kill();
        new Claim(ArchiveObject.Version, left.Timeline).Write(outdated.Disk, "/data/member");
        cluster.Boot();
        cluster.Idle(6);
        cluster.Join();
        outdated.Kill();
        AssertLeft(cluster, left);
    }

    [Fact]
    public void ManyAttemptsToBeginATimeline_ThoseOfPeers_DoNotDisplaceAMembersOwn()
    {
        var cluster = new ArchivingCluster();
        TimelineName name = cluster.Timeline.Name;
        cluster.Kill();
        cluster.Bucket.IsUnreachable = static (_, _) => true;
        foreach (SimMember member in cluster.Members)
            new Claim(ArchiveObject.Version, name) { UrlHash = "", Earlier = AttemptsOf(member) }.Write(member.Disk, "/data/member");
        cluster.Boot();
        cluster.Idle(6);
        Assert.All(cluster.Members, member => Assert.Equal(AttemptsOf(member), Claim.Read(member.Disk, "/data/member")!.Earlier!.Take(5)));

        TimelineName[] AttemptsOf(SimMember member) => [.. Enumerable.Range(0, 5).Select(i => name with { Id = $"{member.Name}-{i}" })];
    }

    [Fact]
    public async Task FirstSegment_ResponseLostAndLogCutDuringAnOutage_TimelineIsContinued()
    {
        var cluster = new ArchivingCluster(1, SmallLog);
        SimMember member = cluster.Members[0];
        cluster.Kill();
        member.Disk.DeleteFile($"/data/member/{Claim.FileName}");
        await cluster.Bucket.Objects.DeleteAsync(cluster.Bucket.Objects.Names, TestContext.Current.CancellationToken);
        cluster.Boot();
        while (cluster.Bucket.Objects.Names.Count == 0)
            cluster.Idle(0.0005);
        cluster.Kill();
        cluster.Bucket.IsUnreachable = static (_, _) => true;
        cluster.Boot();
        cluster.Write(30, valueBytes: 100);
        AssertContinuedAfterTheOutage(cluster);
    }

    [Fact]
    public void Claim_ThatAFullDiskRejected_IsSavedLater()
    {
        var cluster = new ArchivingCluster(1);
        cluster.Kill();
        SimMember member = cluster.Members[0];
        member.Disk.DeleteFile($"/data/member/{Claim.FileName}");
        member.Disk.Fault = static at => at.Path.Contains(Claim.FileName, StringComparison.Ordinal) ? DiskFault.NoSpace : DiskFault.None;
        cluster.Boot();
        cluster.Write(5);
        cluster.Idle(15);
        member.Disk.Fault = null;
        Assert.Null(Claim.Read(member.Disk, "/data/member"));

        cluster.Idle(15);

        Assert.Equal(cluster.Timeline.Name, Claim.Read(member.Disk, "/data/member")?.Timeline);
    }

    [Fact]
    public void AllMembersReplacedDuringAnOutage_TimelineIsContinued()
    {
        var cluster = new ArchivingCluster(1, SmallLog);
        cluster.Bucket.IsUnreachable = static (_, _) => true;
        cluster.Write(30, valueBytes: 100);
        SimMember founder = cluster.Members[0], successor = cluster.Join();
        cluster.Change(founder, new(MembershipAction.Promote, successor.MemberId, []));
        cluster.Idle(6);
        founder.IsBeingRemoved = true;
        cluster.Change(successor, new(MembershipAction.Remove, founder.MemberId, []));
        founder.IsWanted = false;
        founder.Kill();
        AssertContinuedAfterTheOutage(cluster);
    }

    /// <summary>One member of the copy never reads the archive, so it keeps the claim that the others give up.</summary>
    [Fact]
    public void CopyOfACluster_GaveUpItsClaim_DoesNotGetItBackFromAPeer()
    {
        var original = new ArchivingCluster();
        original.Write(1);
        var copy = new ArchivingCluster(settings: SmallLog, beside: original);
        copy.Kill();
        foreach (SimMember member in copy.Members)
            Claim.Read(original.Members[0].Disk, "/data/member")!.Write(member.Disk, "/data/member");
        original.Kill();
        long last = original.Timeline.Head.Sequence;
        copy.Bucket.IsUnreachable = static (machine, _) => machine == 2;
        copy.Boot();
        copy.Write(30, valueBytes: 100);
        copy.Kill();
        copy.Boot();
        copy.Write(45, valueBytes: 100);
        Assert.Equal(last, original.Timeline.Head.Sequence);
    }

    [Fact]
    public async Task CopyOfACluster_SawThatTheSuccessorOfItsTimelineIsForeign_NeverContinuesIt()
    {
        var original = new ArchivingCluster(1);
        var copy = new ArchivingCluster(1, SmallLog, beside: original);
        copy.Kill();
        Claim.Read(original.Members[0].Disk, "/data/member")!.Write(copy.Members[0].Disk, "/data/member");
        await original.Bucket.Objects.DeleteAsync(original.Bucket.Objects.Names, TestContext.Current.CancellationToken);
        original.Write(2);
        original.Idle(45);
        original.Kill();
        SegmentHeader last = original.Timeline.Head;
        Assert.NotNull(last.Lost);
        copy.Boot();
        copy.Write(75, valueBytes: 100);
        Assert.Equal(last, original.Timeline.Head);
    }

    [Fact]
    public void ClaimGivenUpBeforeItWasCopied_PowerCut_StaysGivenUp()
    {
        var original = new ArchivingCluster(5);
        original.Write(2);
        var copy = new ArchivingCluster(5, beside: original);
        Assert.All(copy.Members, member =>
        {
            const string File = $"/data/member/{Claim.FileName}";
            member.Kill();
            member.Disk.DeleteFile(File);
            member.Disk.SyncDirectory("/data/member");
            copy.Boot();
            for (int steps = 0; steps < 10_000 && !member.Disk.FileExists(File); steps++)
                copy.Idle(0.001);
            member.CutPower();
            Assert.True(member.Disk.FileExists(File));
        });
    }

    /// <returns>A cluster of one just after <c>--force-new-cluster</c>, and the end of the timeline that it has left.</returns>
    private static (ArchivingCluster Cluster, SegmentHeader Left) Force(string? urlHash = null)
    {
        var cluster = new ArchivingCluster(1, static (_, options) => options with { SnapshotCount = 10_000, MaxLearners = 2 });
        cluster.Write(2);
        cluster.Idle(2);
        (SimMember founder, SegmentHeader left) = (cluster.Members[0], cluster.Timeline.Head);
        cluster.Kill();
        if (urlHash is not null)
            new Claim(ArchiveObject.Version, left.Timeline) { UrlHash = urlHash }.Write(founder.Disk, "/data/member");
        founder.ForcesNewCluster = true;
        cluster.Boot();
        cluster.Idle(3);
        founder.ForcesNewCluster = false;
        return (cluster, left);
    }

    /// <summary>Restarts one member with the code that it prints.</summary>
    private static void TakeOver(ArchivingCluster cluster)
    {
        SimMember member = cluster.Members[0];
        string fix = member.Running!.Archive!.Problems[0].Fix;
        member.Kill();
        (member.Options.Archive.TakeOver, member.ForcesNewCluster) = (fix.Split("--archive-take-over=")[1].Split(';')[0], false);
        cluster.Boot();
        cluster.Idle(5);
        cluster.Write(40);
    }

    private static void AssertLeft(ArchivingCluster cluster, SegmentHeader left)
    {
        cluster.Write(45);
        Assert.Equal(left.Sequence, Restored.Timelines(cluster.Bucket.Objects)[0].Head.Sequence);
        Assert.All(cluster.Statuses, static status => Assert.Equal((2, 0), (status.Timeline, status.Problems.Count)));
    }

    private static MemberOptions SmallLog(int machine, MemberOptions options) => options with { LogBudget = static () => 20_000 };

    private static void AssertContinuedAfterTheOutage(ArchivingCluster cluster)
    {
        cluster.Bucket.IsUnreachable = static (_, _) => false;
        cluster.Write(50);
        cluster.Idle(5);
        Assert.All(cluster.Statuses, static status => Assert.Equal((1, 0), (status.Timeline, status.Problems.Count)));
        Assert.Equal(cluster.Revision, cluster.Restore());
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
