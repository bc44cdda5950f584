using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Foundation.Threading;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>Bases, retention and proofs, also under a wrong clock.</summary>
public sealed class UpkeepTests
{
    [Fact]
    public void Retention_AfterSeveralPeriods_KeepsThePeriodAndLittleMore()
    {
        ArchivingCluster cluster = NewCluster(retentionSeconds: 40, baseSeconds: 10);
        cluster.Write(140);
        Timeline timeline = cluster.Timeline;
        RecoverableSpan span = Assert.Single(timeline.Spans);
        Assert.InRange((cluster.Now - span.From.Time).TotalSeconds, 40, 65);
        Assert.Equal(span.From.Revision + 1, cluster.Restore(new RecoveryTarget { Revision = span.From.Revision + 1 }));
        Assert.InRange(CountIn("/log/"), 40, 70);
        Assert.Equal(timeline.Bases.Count, CountIn("/parts/"));
        ArchiveException tooOld = Assert.Throws<ArchiveException>(() => cluster.Restore(new RecoveryTarget { Revision = 2 }));
        Assert.Contains("before the oldest", tooOld.Message, StringComparison.Ordinal);

        int CountIn(string folder) => cluster.Bucket.Objects.Names.Count(name => name.Contains(folder, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3600)]
    public void Retention_OfAnotherMemberIsLonger_DecidesForTheWriter(int longerSeconds)
    {
        var cluster = new ArchivingCluster(3, (number, options) => options with
        {
            Archive = options.Archive with
            {
                Retention = TimeSpan.FromSeconds(number == 2 ? longerSeconds : 20),
                BaseInterval = TimeSpan.FromSeconds(10),
            },
        });
        cluster.Members[2].Kill();

        cluster.Write(60);

        Assert.Equal(2, cluster.Restore(new RecoveryTarget { Revision = 2 }));
    }

    [Fact]
    public void ClockJumpsAYearAhead_NothingIsDeleted()
    {
        ArchivingCluster cluster = NewCluster(retentionSeconds: 600, baseSeconds: 10);
        cluster.Write(30);
        DateTimeOffset skipped = cluster.Now.AddDays(1);
        cluster.Members[0].JumpClock(TimeSpan.FromDays(365));
        cluster.Write(30);
        cluster.AssertWholeAndCurrent();
        ArchiveException never = Assert.Throws<ArchiveException>(() => cluster.Restore(new RecoveryTarget { Time = skipped }));
        Assert.Contains("nothing was archived between", never.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void WriterReplaced_ByOneWhoseClockIsAhead_SkippedTimeIsRejected()
    {
        var cluster = new ArchivingCluster();
        DateTimeOffset skipped = cluster.Now.AddMinutes(30);
        SimMember first = cluster.Writer;
        foreach (SimMember other in cluster.Members.Where(member => member != first))
            other.JumpClock(TimeSpan.FromHours(1));
        cluster.Write(5);
        first.CutPower();
        cluster.Write(10);
        Assert.Matches("nothing was archived", Assert.Throws<ArchiveException>(() => cluster.Restore(new() { Time = skipped })).Message);
    }

    [Fact]
    public void ClockIsSetBack_TimeThatCameTwice_IsRejectedAndOthersWork()
    {
        var cluster = new ArchivingCluster(1);
        cluster.Write(10);
        (DateTimeOffset once, long revision) = (cluster.Now, cluster.Revision);
        cluster.Write(20);
        DateTimeOffset twice = cluster.Now.AddSeconds(-5);
        cluster.Members[0].JumpClock(TimeSpan.FromSeconds(-10));
        cluster.Write(20);
        Assert.Matches("set back", Assert.Throws<ArchiveException>(() => cluster.Restore(new() { Time = twice })).Message);
        Assert.InRange(cluster.Restore(new() { Time = once }), revision - 11, revision);
        for (long each = 280; each < 330; each++)
            Assert.Equal(each, cluster.Restore(new() { Revision = each }));
    }

    [Fact]
    public void ClockWasAheadForAWhile_TimesAfterItsCorrectionWork()
    {
        var cluster = new ArchivingCluster(1);
        cluster.Write(10);
        cluster.Members[0].JumpClock(TimeSpan.FromDays(10));
        cluster.Write(10);
        cluster.Members[0].JumpClock(TimeSpan.FromDays(-10));
        cluster.Write(20);
        (DateTimeOffset later, long revision) = (cluster.Now, cluster.Revision);
        cluster.Write(10);
        Assert.InRange(cluster.Restore(new() { Time = later }), revision - 11, revision);
    }

    [Fact]
    public void IdleCluster_TimeLongAfterTheLastWrite_IsRestored()
    {
        var cluster = new ArchivingCluster();
        cluster.Write(2);
        cluster.Idle(100);
        Assert.Equal(cluster.Revision, cluster.Restore(new() { Time = cluster.Now.AddSeconds(-15) }));
        Assert.InRange(cluster.Timeline.Head.Sequence, 10, 20);
    }

    [Fact]
    public void SegmentDamaged_ProofFails_AndANewBaseRepairsTheArchive()
    {
        ArchivingCluster cluster = NewCluster(proofSeconds: 20);
        cluster.Write(10);
        Assert.Equal("", cluster.Timeline.LastProof!.Failure);
        string damaged = new ObjectNames(1).Segment(5);
        cluster.Bucket.Objects[damaged] = [];
        cluster.Write(20);
        Assert.EndsWith(
            $"{damaged} is not an object of an etcd archive", cluster.Statuses.Single().LastProof!.Failure, StringComparison.Ordinal);
        cluster.Write(20);
        Assert.Equal((2, ""), (cluster.Timeline.Bases.Count, cluster.Timeline.LastProof!.Failure));
        IReadOnlyList<RecoverableSpan> spans = cluster.Statuses.Single().Spans;
        Assert.Equal([false, true], spans.Select(static span => span.FollowsGap));
        foreach (long revision in new[] { spans[0].To.Revision, spans[1].From.Revision + 1 })
            Assert.Equal(revision, cluster.Restore(new() { Revision = revision }));
        Assert.Throws<ArchiveException>(() => cluster.Restore(new() { Revision = spans[0].To.Revision + 1 }));
    }

    [Fact]
    public void IdleCluster_ThreeMembers_SendAboutOneRequestASecond()
    {
        var cluster = new ArchivingCluster();
        cluster.Idle(600);
        long before = cluster.Bucket.Requests;
        cluster.Idle(600);
        Assert.InRange((cluster.Bucket.Requests - before) / 10, 6, 80);
    }

    [Fact]
    public void Proof_OfTheEmptyDatabase_IsRepeatedOnceTheClusterHasData()
    {
        ArchivingCluster cluster = NewCluster(proofSeconds: 86_400);
        cluster.Idle(20);
        cluster.Write(10);
        long written = cluster.Revision;
        Assert.Equal(1, cluster.Timeline.LastProof!.Mark.Revision);
        cluster.Idle(700);
        Assert.Equal((written, ""), (cluster.Timeline.LastProof!.Mark.Revision, cluster.Timeline.LastProof.Failure));
        cluster.Write(1);
        cluster.Idle(700);
        Assert.Equal(written, cluster.Timeline.LastProof!.Mark.Revision);
    }

    [Fact]
    public void Proof_AfterANewBase_AlsoReplaysTheSegmentsBeforeIt()
    {
        ArchivingCluster cluster = NewCluster(baseSeconds: 20, proofSeconds: 25);
        cluster.Write(10);
        cluster.Bucket.Objects[new ObjectNames(1).Segment(5)] = [];
        cluster.Write(20);
        Assert.Contains("is not an object of an etcd archive", cluster.Timeline.LastProof!.Failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Proof_TheOnlyBaseIsAltered_ItsMomentsAreAGapAlsoAfterTheNextProof()
    {
        ArchivingCluster cluster = NewCluster(proofSeconds: 20);
        cluster.Write(10);
        long lost = cluster.Revision;
        cluster.Bucket.Objects[new ObjectNames(1).Part(cluster.Timeline.Bases[0].Name, 0)]![^1] ^= 1;
        cluster.Write(70);

        Assert.Equal("", cluster.Timeline.LastProof!.Failure);
        RecoverableSpan span = Assert.Single(cluster.Statuses.Single().Spans);
        Assert.True(span.FollowsGap && span.From.Revision > lost, $"{span}");
    }

    [Fact]
    public void Proof_MemberDiffersFromItsLog_FailsAndItsStateBecomesNoBase()
    {
        ArchivingCluster cluster = NewCluster(proofSeconds: 20);
        SimMember machine = cluster.Members[0];
        machine.Process!.Soon("a lease from nowhere", () =>
        {
            using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Apply);
            machine.Running!.Rooms.Leases.Grant(7, 1000, TimeSpan.FromDays(1), out _);
        });
        cluster.Write(25);
        Assert.Matches("the archive gives .*Leases = 0.* the member has .*Leases = 1", cluster.Timeline.LastProof!.Failure);
        cluster.Write(30);
        Assert.Single(cluster.Timeline.Bases);
        Assert.Matches("differs from the archive", Assert.Single(cluster.Statuses.Single().Problems).Message);
    }

    [Fact]
    public void Proof_OnlyTheIndexOfAnUnusedV2StoreDiffers_Passes()
    {
        ArchivingCluster cluster = NewCluster(proofSeconds: 20);
        SimMember machine = cluster.Members[0];
        machine.Process!.Soon("the index moves", () =>
        {
            using ThreadRules.Scope role = ThreadRules.Enter(ThreadRole.Apply);
            machine.Running!.Rooms.V2.Set("/1/gone", directory: true, default, default, now: 0);
            machine.Running.Rooms.V2.Delete("/1/gone", directory: true, recursive: true, now: 0);
        });
        cluster.Write(25);
        Assert.Empty(cluster.Timeline.LastProof!.Failure);
        Assert.Empty(cluster.Statuses.Single().Problems);
    }

    [Fact]
    public void Proof_NoMemoryForASecondCopy_IsPutOffAndSaysSo()
    {
        var cluster = new ArchivingCluster(1, static (_, options) => options with { HeapBytes = 20_000 });
        cluster.Write(5);
        Assert.Null(cluster.Timeline.LastProof);
        Assert.Contains("cannot spare", Assert.Single(cluster.Statuses.Single().Problems).Message, StringComparison.Ordinal);
    }

    private static ArchivingCluster NewCluster(int retentionSeconds = 0, int baseSeconds = 3600, int proofSeconds = 0) =>
        new(1, (_, options) => options with
        {
            Archive = options.Archive with
            {
                Retention = TimeSpan.FromSeconds(retentionSeconds),
                BaseInterval = TimeSpan.FromSeconds(baseSeconds),
                ProofInterval = TimeSpan.FromSeconds(proofSeconds),
            },
        });
}
