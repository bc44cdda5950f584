using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.TestKit.Disks;
using Etcd.TestKit.Keys;

namespace Etcd.Wal.Tests;

/// <summary>Old entries, read again from their segments.</summary>
public sealed class EntryIndexTests : IDisposable
{
    private const string Folder = "/wal";

    private readonly CrashDisk _disk = new(1);
    private readonly Keyring _keys = MemoryKeySource.NewKeyring();
    private readonly WalOptions _options = new() { SegmentBytes = 4000, PreparesSegmentsInBackground = false };

    public void Dispose() => _keys.Dispose();

    /// <summary>Against a list: new leaders replace entries, snapshots replace the log, the key changes, and the member restarts.</summary>
    [Fact]
    public void Read_AfterAnyHistory_GivesTheEntriesThatCount()
    {
        for (int seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            var disk = new CrashDisk(seed);
            WriteAheadLog log = WriteAheadLog.Create(disk, Folder, [1], _options);
            List<Entry> expected = [];
            WalSnapshot start = default;
            ulong term = 1, coveredFrom = 1;
            for (int step = 0; step < 60; step++)
            {
                ulong last = expected.Count > 0 ? Math.Max(expected[^1].Index, start.Index) : start.Index;
                ulong later = (ulong)random.NextInt64((long)start.Index + 1, (long)last + 2);
                switch (random.Next(12))
                {
                    case 0:
                        Append(later, ++term);
                        break;
                    case 1 when later <= last:
                        log.SaveSnapshot(start = new WalSnapshot(later, expected.Single(entry => entry.Index == later).Term));
                        break;
                    case 2:
                        log.SaveSnapshot(start = new WalSnapshot(later + (ulong)random.Next(3), ++term));
                        expected.Clear();
                        Append(coveredFrom = start.Index + 1, term);
                        break;
                    case 3:
                        log.ChangeKey(_keys.Current!);
                        break;
                    case 4:
                        log.Dispose();
                        log = WriteAheadLog.Open(disk, Folder, start, _options with { Keys = _keys }).Log;
                        coveredFrom = start.Index + 1;
                        break;
                    default:
                        Append(last + 1, term);
                        break;
                }
                AssertHas(log, expected, coveredFrom);
            }
            log.Dispose();

            void Append(ulong first, ulong firstTerm)
            {
                // One save may span two terms.
                Entry[] entries = [.. Enumerable.Range(0, random.Next(1, 6)).Select(i =>
                    Filled(term = Math.Max(term, firstTerm) + (random.Next(9) == 0 ? 1u : 0), first + (ulong)i, random.Next(300)))];
                expected.RemoveAll(entry => entry.Index >= first);
                expected.AddRange(entries);
                log.Save(default, entries);
            }
        }
    }

    [Fact]
    public void Read_LargeEntries_ComeAMegabyteAtATime()
    {
        using WriteAheadLog log = WriteAheadLog.Create(_disk, Folder, [1], _options with { SegmentBytes = 8 << 20 });
        log.Save(default, [Filled(1, 1, 400_000), Filled(1, 2, 400_000), Filled(1, 3, 400_000), Filled(1, 4, 1_500_000), Filled(1, 5, 1)]);
        Assert.Equal([2, 1, 1, 1, 1], Enumerable.Range(1, 5).Select(first => log.Index.Read((ulong)first, last: 5)!.Length));
        Assert.Equal((4ul, 2_300_001 + (4 * 32)), (log.Index.TailFrom(2)!.Value.Entries, log.Index.TailFrom(2)!.Value.Bytes));
    }

    [Fact]
    public void Read_DamagedSegment_FailsOnce_AndLaterEntriesStay()
    {
        using WriteAheadLog log = WithOneEntryInEachSegment(3);
        using (IFile second = _disk.OpenFile(WalReader.Segments(_disk, Folder)[1], FileOpenMode.ReadWrite))
            second.Write(2000, "damage"u8);
        Assert.Throws<CorruptException>(() => log.Index.Read(2, 3));
        Assert.Equal([null, null, 1], Enumerable.Range(1, 3).Select(index => log.Index.TermOf((ulong)index)));
        Assert.Null(log.Index.Read(2, 3));
    }

    [Fact]
    public void Purge_WithAKeptSegment_StopsThere_AndTheIndexForgetsTheRest()
    {
        using WriteAheadLog log = WithOneEntryInEachSegment(5);
        log.ReleaseLockTo(5);
        PurgeResult purged =
            FilePurge.Run(_disk, Folder, PurgeKind.Segments, maxFiles: 1, keptPath: log.Index.TailFrom(3)!.Value.SegmentPath);
        log.Index.Forget(purged.Deleted[^1]);
        Assert.Equal((2, null, 3ul), (purged.Deleted.Count, log.Index.TermOf(2), log.Index.Read(3, 5)![0].Index));
    }

    [Fact]
    public void NewestSnapshots_DamageInAnOldSegment_IsNotMet()
    {
        using WriteAheadLog log = WithOneEntryInEachSegment(30);
        log.SaveSnapshot(new WalSnapshot(20, 1));
        for (ulong index = 31; index <= 40; index++)
            log.Save(new HardState(1, 0, index), [Filled(1, index, 5000)]);
        log.SaveSnapshot(new WalSnapshot(40, 1));
        using (IFile old = _disk.OpenFile(WalReader.Segments(_disk, Folder)[1], FileOpenMode.ReadWrite))
            old.Write(2000, "damage"u8);
        Assert.Equal([20ul, 40ul], WalReader.NewestSnapshots(_disk, Folder).Select(static snapshot => snapshot.Index));
    }

    /// <summary>The snapshot's entry is in segment 3 of 0 to 5.</summary>
    [Theory]
    [InlineData(2, false, true)]
    [InlineData(2, true, true)]
    [InlineData(3, false, false)]
    [InlineData(3, true, false)]
    [InlineData(4, false, false)]
    public void NewestSnapshots_SegmentDamagedOrMissing_FailsOnlyIfAStartNeedsIt(int segment, bool isMissing, bool starts)
    {
        using (WriteAheadLog log = WithOneEntryInEachSegment(5))
            log.SaveSnapshot(new WalSnapshot(4, 1));
        IReadOnlyList<string> paths = WalReader.Segments(_disk, Folder);
        using (IFile file = _disk.OpenFile(paths[segment], FileOpenMode.ReadWrite))
            file.Write(2000, "damage"u8);
        if (isMissing)
            _disk.DeleteFile(paths[segment]);
        string? firstSound = null;
        if (!starts)
        {
            Assert.Throws<CorruptException>(() => WalReader.NewestSnapshots(_disk, Folder));
            return;
        }
        WalSnapshot start = WalReader.NewestSnapshots(_disk, Folder, (_, path) => firstSound = path)[^1];
        Assert.Equal((paths[3], 5ul), (firstSound, Assert.Single(WalReader.Read(_disk, Folder, start).Entries).Index));
    }

    private static Entry Filled(ulong term, ulong index, int bytes) =>
        new(term, index, EntryType.Normal, Enumerable.Repeat((byte)(index + (7 * term)), bytes).ToArray());

    /// <summary>Before <paramref name="coveredFrom"/> the index may lack entries, but may have no others.</summary>
    private static void AssertHas(WriteAheadLog log, List<Entry> expected, ulong coveredFrom)
    {
        if (expected.Count == 0)
            return;
        Assert.Null(log.Index.TermOf(expected[0].Index - 1));
        Assert.Null(log.Index.TermOf(expected[^1].Index + 1));
        for (int at = 0; at < expected.Count; at++)
        {
            if (expected[at].Index < coveredFrom && log.Index.TermOf(expected[at].Index) is null)
                continue;
            Entry[] read = log.Index.Read(expected[at].Index, expected[^1].Index)!;
            Assert.Equal(expected[at].Term, log.Index.TermOf(expected[at].Index));
            Assert.Equal(expected.Skip(at).Take(Math.Max(read.Length, 1)).Select(Print), read.Select(Print));
        }

        static string Print(Entry entry) => $"{entry.Term}/{entry.Index} {entry.Data.Length} {Crc32C.Update(0, entry.Data.Span)}";
    }

    private WriteAheadLog WithOneEntryInEachSegment(ulong count)
    {
        WriteAheadLog log = WriteAheadLog.Create(_disk, Folder, [1], _options);
        for (ulong index = 1; index <= count; index++)
            log.Save(new HardState(1, 0, index), [Filled(1, index, 5000)]);
        return log;
    }
}
