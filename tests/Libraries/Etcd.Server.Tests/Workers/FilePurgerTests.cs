using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit.Cluster;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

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
        // The stop may have come between the newest snapshot's file and its record.
        ulong needed = RecordedIndex(member);

        // A snapshot during the replay would take the place of the newest old one.
        await cluster.StartOneAsync(
            "a", "", settings: static options => options with { SnapshotCount = 999, MaxSnapshotFiles = 1, MaxWalFiles = 2 });

        // Only the old files count: the member may have written new ones by now. A slow disk leaves the snapshot that
        // the start needs more than two segments back, so how many stay is open, but never the oldest.
        Assert.Equal(
            snapshots.Where(name => SnapshotDirectory.IndexOf(name) >= needed),
            NamesIn(member.SnapDirectory, "*.snap").Intersect(snapshots));
        string[] kept = NamesIn(member.LogDirectory, "*.wal");
        Assert.DoesNotContain(segments[0], kept);
        Assert.Subset(kept.ToHashSet(), segments[^2..].ToHashSet());
    }

    /// <summary>A crash leaves such a file if the member had written it, but not yet its record in the log.</summary>
    [Fact]
    public async Task Start_WithANewerSnapshotThatTheLogLacks_KeepsTheOneThatItNeeds()
    {
        MemberOptions? member = null;
        await using var cluster = new TestCluster { Settings = options => member = options with { SnapshotCount = 20 } };
        await cluster.StartAsync("a");
        for (int i = 0; i < 800 && NamesIn(member!.SnapDirectory, "*.snap").Length < 3; i++)
            await cluster["a"].PutAsync("k");
        await cluster.StopAsync("a");
        ulong needed = RecordedIndex(member!);
        var directory = new SnapshotDirectory(RealFileSystem.Instance, member!.SnapDirectory);
        Snapshot newest = directory.LoadNewest(valid: null).Snapshot!;
        directory.Save(newest with { Metadata = newest.Metadata with { Index = 900 } });

        await cluster.StartOneAsync("a", "", settings: static options => options with { SnapshotCount = 999, MaxSnapshotFiles = 1 });

        Assert.Equal(needed, SnapshotDirectory.IndexOf(NamesIn(member.SnapDirectory, "*.snap")[0]));
    }

    private static ulong RecordedIndex(MemberOptions member) =>
        WalReader.ValidSnapshots(RealFileSystem.Instance, member.LogDirectory)[^1].Index;

    private static string[] NamesIn(string directory, string pattern) => [.. Directory.GetFiles(directory, pattern).Select(static path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];
}
