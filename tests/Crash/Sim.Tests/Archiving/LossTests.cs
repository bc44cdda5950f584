using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Simulation.Archiving;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>An archive that is unmounted, emptied or partly deleted.</summary>
public sealed class LossTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Unmounted_IsReportedAndNoNumberIsUsedTwice_AndTheShareIsSoundWhenItReturns(int members, bool restarts)
    {
        var cluster = new ArchivingCluster(members);
        cluster.Write(3);
        Dictionary<string, byte[]> share = Replace(cluster, [], restarts);
        cluster.Write(15);
        Assert.Empty(cluster.Bucket.Objects.Names);
        Assert.All(cluster.Statuses, static status => Assert.Equal((true, 0), (status.Loss is not null, status.Spans.Count)));

        cluster.Write(30);
        Restart(cluster, restarts);
        cluster.Idle(15);
        Assert.All(cluster.Bucket.Objects.Names, static name => Assert.StartsWith("timeline-0002/", name, StringComparison.Ordinal));
        Assert.Equal(cluster.Revision, cluster.Restore());
        Assert.All(cluster.Statuses, static status =>
        {
            Assert.StartsWith("timeline 1 of this cluster has vanished", status.Loss!.Message, StringComparison.Ordinal);
            Assert.True(Assert.Single(status.Spans).FollowsGap);
        });

        Replace(cluster, share, restarts);
        cluster.Write(60);
        cluster.Idle(5);
        Timeline timeline = Assert.Single(Restored.Timelines(cluster.Bucket.Objects));
        Assert.Equal((1, cluster.Revision), (timeline.Name.Number, cluster.Restore()));
        Assert.Equal([false, true], timeline.Spans.Select(static span => span.FollowsGap));
        Assert.Empty(DamageIn(timeline));
        Assert.All(cluster.Statuses, static status => Assert.Equal((null, 0), (status.Loss, status.Problems.Count)));
    }

    [Fact]
    public void MountedLate_AtAStart_LosesNothing()
    {
        var cluster = new ArchivingCluster(1);
        cluster.Write(3);
        Dictionary<string, byte[]> share = Replace(cluster, [], restarts: true);
        cluster.Write(15);
        Replace(cluster, share, restarts: false);
        cluster.AssertWholeAndCurrent();
        Assert.Null(cluster.Statuses.Single().Loss);
    }

    [Fact]
    public void TimelineCopiedBack_EndsTheWarning_AndAMemberThatWasDownFollowsTheNewOne()
    {
        var cluster = new ArchivingCluster();
        cluster.Write(3);
        SimMember down = cluster.Members[2];
        down.CutPower();
        Dictionary<string, byte[]> share = Replace(cluster, [], restarts: false);
        cluster.Write(60);
        foreach ((string name, byte[] content) in share)
            cluster.Bucket.Objects[name] = content;
        down.Boot(TimeSpan.FromMilliseconds(1));
        cluster.Idle(120);
        Assert.All(cluster.Statuses, static status => Assert.Equal((2, null), (status.Timeline, status.Loss)));
        Assert.Equal(cluster.Revision, cluster.Restore());
    }

    [Theory]
    [InlineData("/log/000000000/000000000003", false)]
    [InlineData("/log/000000000/000000000003", true)]
    [InlineData("/log/000000000/00000000001", false)]
    [InlineData("/parts/", false)]
    [InlineData("/parts/", true)]
    [InlineData("/bases/", false)]
    [InlineData("/bases/", true)]
    public void PartlyDeleted_IsReported_AndTheNewestMomentIsRestoredAgain(string deleted, bool restarts)
    {
        var cluster = new ArchivingCluster(1);
        cluster.Write(12);
        Dictionary<string, byte[]> before = Replace(cluster, [], restarts: false);
        Replace(cluster, before.Where(each => !each.Key.Contains(deleted, StringComparison.Ordinal)).ToDictionary(), restarts);
        cluster.Write(70);
        cluster.Idle(2);
        ArchiveStatus status = cluster.Statuses.Single();
        Assert.Contains(deleted, status.Loss!.Message, StringComparison.Ordinal);
        Assert.Equal(cluster.Revision, cluster.Restore());
        Assert.All(status.Spans, span => Assert.Equal(span.To.Revision, cluster.Restore(new() { Revision = span.To.Revision })));

        foreach ((string name, byte[] content) in before)
        {
            Assert.Equal(content, cluster.Bucket.Objects[name] ?? content);
            cluster.Bucket.Objects[name] = content;
        }
        cluster.Idle(70);
        Assert.Null(cluster.Statuses.Single().Loss);
        Assert.Empty(DamageIn(cluster.Timeline));
    }

    [Fact]
    public void Retention_DeletesAsItShould_IsNoLoss()
    {
        var cluster = new ArchivingCluster(settings: static (_, options) => options with
        {
            Archive = options.Archive with { Retention = TimeSpan.FromSeconds(20), ProofInterval = TimeSpan.FromSeconds(15) },
        });
        for (int second = 0; second < 150; second++)
        {
            cluster.Idle(1);
            Assert.All(cluster.Statuses, static status => Assert.Null(status.Loss));
        }
        Assert.Null(cluster.Bucket.Objects[new ObjectNames(1).Segment(1)]);
    }

    private static IReadOnlyList<ArchiveException> DamageIn(Timeline timeline) =>
        new ArchiveCheck(timeline, progress: null).RunAsync(default).GetAwaiter().GetResult();

    private static void Restart(ArchivingCluster cluster, bool restarts)
    {
        if (!restarts)
            return;
        cluster.Kill();
        cluster.Boot();
    }

    /// <returns>What the store had.</returns>
    private static Dictionary<string, byte[]> Replace(ArchivingCluster cluster, Dictionary<string, byte[]> objects, bool restarts)
    {
        Restart(cluster, restarts);
        var had = cluster.Bucket.Objects.Names.ToDictionary(static name => name, name => cluster.Bucket.Objects[name]!);
        foreach (string name in had.Keys.Union(objects.Keys))
            cluster.Bucket.Objects[name] = objects.GetValueOrDefault(name);
        return had;
    }
}
