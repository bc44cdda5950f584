using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Keys;
using Etcd.Wal.Snapshots;

namespace Etcd.Wal.Tests;

public sealed class EncryptedFilesTests
{
    private const string Folder = "/wal";

    private readonly CrashDisk _disk = new(1);
    private readonly Keyring _keys = MemoryKeySource.NewKeyring();

    private WalOptions Options => new() { SegmentBytes = 400_000, PreparesSegmentsInBackground = false, Keys = _keys };

    [Fact]
    public void Log_PlainThenTwoKeys_IsReadAsOne()
    {
        Entry[] entries = [.. Enumerable.Range(1, 300).Select(static i => NewEntry(i, i % 100 == 50 ? 200_000 : i * 7))];
        DataKey second = _keys.Create(default, default);
        using (WriteAheadLog log = WriteAheadLog.Create(_disk, Folder, [1], Options with { Keys = Keyring.None }))
        {
            log.Save(new HardState(1, 0, 1), entries.AsSpan(0, 100));
            log.ChangeKey(_keys.Current!);
            log.Save(default, entries.AsSpan(100, 100));
            log.ChangeKey(second);
            log.Save(default, entries.AsSpan(200));
        }
        Assert.Equal(KeyError.Missing, Assert.Throws<KeyException>(() => WalReader.Read(_disk, Folder, default)).Error);
        WalRecovery recovery = WriteAheadLog.Open(_disk, Folder, default, Options with { Keys = new Keyring([new MemoryKeySource()]) });
        recovery.Log.Dispose();
        Assert.Equal(entries.Select(Describe), recovery.Entries.Select(Describe));
        Assert.Equal(second.Id, recovery.Log.Key!.Id);
        Assert.Equal([WalReader.Segments(_disk, Folder)[0]], FileSearch.Find(_disk, Folder, "secret"u8.ToArray()));
    }

    [Fact]
    public void ChangeKey_NoRoomForASegment_TheLogGoesOn()
    {
        using WriteAheadLog log = WriteAheadLog.Create(_disk, Folder, [1], Options);
        _disk.CapacityBytes = _disk.UsedBytes;
        Assert.IsNotType<WalFailedException>(Assert.ThrowsAny<IOException>(() => log.ChangeKey(_keys.Create(default, default))));
        log.Save(default, [NewEntry(1, 10)]);
        Assert.Same(_keys.Current, log.Key);
        Assert.Single(WalReader.Read(_disk, Folder, default, _keys).Entries);
    }

    [Fact]
    public void SyncSnapshot_BeforeItsCommitIndexIsSaved_GivesNone()
    {
        using WriteAheadLog log = WriteAheadLog.Create(_disk, Folder, [1], Options);
        log.Save(new HardState(1, 0, 1), [NewEntry(1, 10), NewEntry(2, 10)]);
        log.SaveSnapshot(new WalSnapshot(2, 1));
        Assert.Equal(0UL, log.SyncSnapshot());
        log.Save(new HardState(1, 0, 2), []);
        Assert.Equal(2UL, log.SyncSnapshot());
        Assert.Equal(2UL, WalReader.ValidSnapshots(_disk.AfterPowerCut(1, UnsyncedFates.Dropped), Folder)[^1].Index);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(3 << 20)]
    public void SnapFile_ComesBack_AndOnlyAtItsOwnIndex(int bytes)
    {
        _disk.CreateDirectory("/snap");
        var directory = new SnapshotDirectory(_disk, "/snap") { Keys = _keys };
        ReadOnlyMemory<byte> data = NewEntry(1, bytes).Data;
        string path = directory.Save(new Snapshot(new SnapshotMetadata(ConfState.Empty, 7, 1), data))!;
        Assert.Empty(FileSearch.Find(_disk, "/snap", "secret"u8.ToArray()));
        Assert.Equal(_keys.Current!.Header.ToArray(), SnapshotDirectory.ReadKeyHeader(_disk, path));
        using var content = new MappedContent();
        Assert.True(data.Span.SequenceEqual(directory.LoadNewest(valid: null, content).Snapshot!.Data.Span));

        ReadOnlyMemory<byte> encrypted = SnapshotFileCodec.Read(path, _disk.ReadAllBytes(path)).Data;
        _disk.DeleteFile(path);
        string moved = new SnapshotDirectory(_disk, "/snap").Save(new Snapshot(new SnapshotMetadata(ConfState.Empty, 8, 1), encrypted))!;
        Assert.Throws<CorruptException>(() => directory.LoadNewest(valid: null, content));
        Assert.True(_disk.FileExists(moved));
    }

    private static Entry NewEntry(int index, int bytes) =>
        new() { Index = (ulong)index, Term = 1, Data = Enumerable.Range(0, bytes).Select(static i => "secret"u8[i % 6]).ToArray() };

    private static string Describe(Entry entry) => $"{entry.Index} {entry.Term} {Crc32C.Compute(entry.Data.Span)}";
}
