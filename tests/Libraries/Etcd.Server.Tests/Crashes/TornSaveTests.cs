using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Loop;
using Etcd.Server.Storage;
using Etcd.Server.Tests.Clusters;
using Etcd.Server.Workers;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Etcd.TestKit.Disks;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Tests.Crashes;

/// <summary>A save writes entries and then the hard state, so a power cut can keep the entries alone.</summary>
public sealed class TornSaveTests
{
    private static readonly WalOptions s_options = new() { SegmentBytes = 1 << 20, PreparesSegmentsInBackground = false };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Entries_AfterAReceivedSnapshot_NeverLeaveAGap(bool comeWithIt)
    {
        var disk = new CrashDisk(1);
        disk.CreateDirectory("/snap");
        using var log = WriteAheadLog.Create(disk, "/wal", [1], s_options);
        using var loop = new ManualLoop();
        var inbox = new LogInbox(loop);
        var writer = new LogWriter(
            log, new SnapshotDirectory(disk, "/snap"), inbox, new LoopInbox(static () => { }, static () => long.MaxValue),
            new StallWatch(LoneMember.Options, TimeProvider.System, Logger.None), static failure => throw failure, Logger.None);
        var snapshot = new Snapshot(new SnapshotMetadata(new ConfState { Voters = [1, 2] }, Index: 50, Term: 2), "{}"u8.ToArray());
        byte[] beyondOneSector = [.. Enumerable.Repeat((byte)1, 600)];
        Entry[] entries = [new(2, 51, EntryType.Normal, "x"u8.ToArray()), new(2, 52, EntryType.Normal, beyondOneSector)];
        inbox.Appends.Add(new Message { Term = 2, Commit = 50, Snapshot = snapshot, Entries = comeWithIt ? entries : [] });
        inbox.Appends.Add(new Message { Term = 2, Commit = 52, Entries = comeWithIt ? [] : entries });
        List<CrashDisk> remains = [];
        disk.Fault = _ =>
        {
            remains.AddRange(Enumerable.Range(0, 30).Select(seed => disk.AfterPowerCut(seed, UnsyncedFates.Kept | UnsyncedFates.Dropped)));
            return DiskFault.None;
        };

        writer.Step();

        Assert.Equal([0, 1, 2], remains.Select(CountEntriesAfterRestart).Distinct().Order());
    }

    [Fact]
    public async Task Entry_WhoseTermIsNotSaved_LetsAForcedClusterRestart()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b");
        await cluster.StopAsync("a");
        await cluster.StopAsync("b");
        string folder = Path.Combine(cluster.DataDirectory("a"), "member", "wal");
        WalRecovery saved = WriteAheadLog.Open(RealFileSystem.Instance, folder, default, s_options);
        using (saved.Log)
            saved.Log.Save(default, [new Entry(saved.HardState.Term + 1, saved.Log.LastIndex + 1, EntryType.Normal, default)]);
        Member forced = await cluster.StartOneAsync("a", "", settings: static options => options with { ForceNewCluster = true });
        long revision = await forced.PutSoonAsync("k");
        await cluster.StopAsync("a");

        Member restarted = await cluster.StartOneAsync("a", "");

        await restarted.Ready.WaitAsync(Wait.Limit);
        Assert.Equal(revision, restarted.Kv.CurrentRevision);
    }

    [Fact]
    public async Task FirstEntries_WithoutTheirHardState_AreWrittenAgain()
    {
        await using var cluster = new TestCluster();
        string members = TestCluster.InitialCluster("a", "b");
        Member first = await cluster.StartOneAsync("a", members);
        await Wait.UntilAsync(() => first.AppliedIndex == 2);
        await cluster.StopAsync("a");
        string folder = Path.Combine(cluster.DataDirectory("a"), "member", "wal");
        WalContents saved = WalReader.Read(RealFileSystem.Instance, folder, default);
        Directory.Delete(folder, recursive: true);
        File.Delete(Path.Combine(cluster.DataDirectory("a"), "member", "snap", "db"));
        using (var torn = WriteAheadLog.Create(RealFileSystem.Instance, folder, saved.Metadata.Span, s_options))
            torn.Save(default, [saved.Entries[0]]);

        Member second = await cluster.StartOneAsync("a", members);

        await Wait.UntilAsync(() => second.AppliedIndex == 2);
    }

    private static int CountEntriesAfterRestart(CrashDisk disk)
    {
        WalRecovery recovery = WriteAheadLog.Open(disk, "/wal", WalReader.ValidSnapshots(disk, "/wal")[^1], s_options);
        using (recovery.Log)
            return recovery.Entries.Count;
    }
}
