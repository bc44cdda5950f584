using Etcd.Server.Tests.Clusters;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Workers;

/// <summary>Old segments and snapshots go, also those of a member that never runs for long.</summary>
public sealed class FilePurgerTests
{
    [Fact]
    public async Task Start_OldFiles_AreDeletedAtOnce()
    {
        MemberOptions? member = null;
        await using var cluster = new TestCluster { Settings = options => member = options with { SnapshotCount = 20, SnapshotCatchUpEntries = 5 } };
        await cluster.StartAsync("a");
        for (int i = 0; i < 110; i++)
            await cluster["a"].PutAsync(new string('k', 30_000));
        await cluster.StopAsync("a");
        string[] snapshots = NamesIn(member!.SnapDirectory, "*.snap");
        string[] segments = NamesIn(member.LogDirectory, "*.wal");

        // A snapshot during the replay would take the place of the newest old one.
        await cluster.StartOneAsync(
            "a", "", settings: static options => options with { SnapshotCount = 999, MaxSnapshotFiles = 1, MaxWalFiles = 2 });

        // Only the old files count: the member may have written new ones by now. A slow disk leaves the snapshot that
        // the start needs more than two segments back, so how many stay is open, but never the oldest.
        Assert.Equal(snapshots[^1..], NamesIn(member.SnapDirectory, "*.snap").Intersect(snapshots));
        string[] kept = NamesIn(member.LogDirectory, "*.wal");
        Assert.DoesNotContain(segments[0], kept);
        Assert.Subset(kept.ToHashSet(), segments[^2..].ToHashSet());
    }

    private static string[] NamesIn(string directory, string pattern) => [.. Directory.GetFiles(directory, pattern).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];
}
