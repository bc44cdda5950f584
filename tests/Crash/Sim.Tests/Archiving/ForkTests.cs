using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Forking;

namespace Etcd.Simulation.Tests.Archiving;

/// <summary>Both sides of a fork report it, and neither harms the other's history.</summary>
public sealed class ForkTests
{
    [Theory, SystemTest]
    [InlineData(nameof(ForkKind.Restored), 40, false)]
    [InlineData(nameof(ForkKind.Restored), 120, true)]
    [InlineData(nameof(ForkKind.Recovered), 5, true)]
    [InlineData(nameof(ForkKind.Forced), 5, false)]
    [InlineData(nameof(ForkKind.TakenOver), 40, true)]
    [InlineData(nameof(ForkKind.Copied), 40, false)]
    [InlineData(nameof(ForkKind.Restored), 5, true, true)]
    [InlineData(nameof(ForkKind.Restored), 120, false, true)]
    [InlineData(nameof(ForkKind.RestoredInPlace), 5, false, true)]
    [InlineData(nameof(ForkKind.FromSnapshot), 5, true, true)]
    [InlineData(nameof(ForkKind.Recovered), 5, true, true)]
    public void FirstSiteReturns_IdleAndWithAnotherClock_KeepsThePromises(
        string kind, int awaySeconds, bool keepsRunning, bool fences = false) =>
        AssertHolds(new ForkPlan(Seed: 1, Enum.Parse<ForkKind>(kind), awaySeconds)
        {
            SparesFirst = !fences,
            KeepsRunning = keepsRunning,
            FirstStays = keepsRunning,
            Encrypts = keepsRunning,
            IsIdle = true,
            Skew = TimeSpan.FromDays(400),
        });

    /// <summary>One member deletes the silent beacon just before the others would have called it silent.</summary>
    [Fact]
    public void Beacon_IsDeleted_DoesNotProlongTheReport() => AssertHolds(new ForkPlan(Seed: 270, ForkKind.Restored, AwaySeconds: 8)
    {
        SparesFirst = true,
        FirstStays = true,
        Encrypts = true,
        IsIdle = true,
        Skew = TimeSpan.FromDays(-400),
    });

    [Fact]
    public void FirstSiteReturns_AndDeletesItsNextSegmentAtOnce_IsStillNoticed() =>
        AssertHolds(new ForkPlan(Seed: 720, ForkKind.Recovered, AwaySeconds: 43)
        {
            SparesFirst = true,
            KeepsRunning = true,
            FirstStays = true,
            Skew = TimeSpan.FromDays(-400),
        });

    [Fact(Explicit = true)]
    public void ManySeeds_KeepThePromises() => Assert.All(Enumerable.Range(1, 100), static seed => AssertHolds(ForkPlan.Draw((ulong)seed)));

    [Fact]
    public void Restore_AfterAForkThatAWrongClockHides_AsksWhichTimeline()
    {
        var old = new ArchivingCluster(1);
        old.Kill();
        var restored = new ArchivingCluster(1, static (_, options) => options with { InitialClusterToken = "new" }, beside: old);
        restored.Kill();
        Claim.Restored.Write(restored.Members[0].Disk, "/data/member");
        restored.Members[0].JumpClock(TimeSpan.FromDays(1));
        restored.Boot();
        restored.Idle(40);
        Assert.Equal(1, restored.Restore());

        old.Boot();
        old.Write(5);

        Assert.Contains("two clusters", Assert.Throws<ArchiveException>(() => old.Restore()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Survivor_BehindTheArchive_DoesNotCallItLagging()
    {
        var cluster = new ArchivingCluster();
        SimMember survivor = cluster.Members[2];
        survivor.Kill();
        cluster.Write(8);
        cluster.Idle(5);
        cluster.Kill();

        survivor.Boot(TimeSpan.Zero);
        cluster.Idle(70);

        ArchiveStatus status = cluster.Statuses.Single();
        Assert.Equal((TimeSpan.Zero, cluster.Revision), (status.Lag, status.Ahead?.Revision));
        cluster.Boot();
        cluster.Idle(10);
        Assert.Null(survivor.Running!.Archive!.Ahead);
    }

    private static void AssertHolds(ForkPlan plan) =>
        Assert.True(new ForkRun(plan).Run() is var findings && findings.Count == 0, string.Join('\n', findings));
}
