using Etcd.Bolt;
using Etcd.Store.Backend;
using Etcd.Store.Tests.Mvcc;
using Etcd.TestKit.Disks;
using static Etcd.Store.Tests.Backend.BackendFixture;

namespace Etcd.Store.Tests.Backend;

/// <summary>No deleted byte stays in the file after it was cleaned, and none is ever in a snapshot.</summary>
public sealed class FileCleaningTests : IDisposable
{
    private const int StepBytes = 20_000;
    private const long QuotaBytes = 2_000_000;

    private readonly StoreFixture _store = new();
    private long _filledRevision = 1;

    /// <summary>Secrets in values and keys of records, and in the keys of a small bucket, which its branch pages repeat.</summary>
    public FileCleaningTests()
    {
        for (int i = 0; i < 300; i++)
        {
            _store.Put($"kept/{i}", new string('p', 700));
            _store.Put($"replaced/{i}", "SECRET" + new string('s', i % 50 == 0 ? 20_000 : 300));
            _store.Put($"SECRET/{i}", "v");
            Backend.Put(Bucket.AuthUsers, Bytes($"{i:000}" + (i % 7 == 0 ? "" : "SECRET")), new byte[300]);
        }
        Backend.CommitNow();
        _store.Delete("SECRET/", "SECRET0");
        for (int i = 0; i < 300; i++)
        {
            _store.Put($"replaced/{i}", "encrypted");
            Backend.Delete(Bucket.AuthUsers, Bytes($"{i:000}SECRET"));
        }
    }

    private BatchingBackend Backend => _store.Backend;

    private byte[] File => _store.Disk.ReadAllBytes(DatabasePath);

    [Fact]
    public void Snapshot_HasNoDeletedByte_AndAllData()
    {
        Compact();
        Assert.True(HasSecret(File));
        using BackendSnapshot snapshot = Backend.OpenSnapshot();
        _store.Put("later", "SECRET");
        Backend.CommitNow();

        byte[] copy = ReadAll(snapshot);

        Assert.False(HasSecret(copy));
        using BatchingBackend opened = OpenCopy(copy);
        Assert.Equal(Backend.Records()[..^1], opened.Records());
    }

    [Fact]
    public void Snapshot_OfPagesWithOldBytesAfterTheirContent_HasZerosThere()
    {
        Compact();
        Backend.Defragment();
        byte[] dirty = File;
        int page = Backend.PageSizeBytes, last = (int)Backend.SizeBytes;
        for (int end = 3 * page; end <= last; end += page)
        {
            if (!dirty.AsSpan(end - 400, 400).ContainsAnyExcept((byte)0))
                "SECRET"u8.CopyTo(dirty.AsSpan(end - 6));
        }
        Assert.True(HasSecret(dirty));
        using BatchingBackend opened = OpenCopy(dirty);
        using BackendSnapshot snapshot = opened.OpenSnapshot();

        Assert.False(HasSecret(ReadAll(snapshot)));
    }

    [Fact]
    public void Rewrite_BesideAReaderAndWrites_LeavesNoDeletedByteAndLosesNothing()
    {
        using BackendSnapshot reader = Backend.OpenSnapshot();
        List<string> seen = Backend.Records();
        Compact();
        List<string> expected = Backend.Records();
        int steps = 0;

        foreach (long _ in FileCleaning.Rewrite(Backend, StepBytes))
        {
            _store.Put($"during/{steps++}", "v");
            expected.Add(Backend.Records()[^1]);
            if (steps % 2 == 0)
                Backend.CommitNow();
        }

        Assert.True(steps > 5, $"only {steps} steps");
        Assert.False(HasSecret(File));
        using (BatchingBackend old = OpenCopy(ReadAll(reader)))
            Assert.Equal(seen, old.Records());
        _store.Reopen();
        Assert.Equal(expected, Backend.Records());
        Assert.Equal(43, Backend.Scan(Bucket.AuthUsers).Count);
    }

    [Fact]
    public void Rewrite_BesideFasterWrites_EndsWithoutALongStep()
    {
        const int WrittenPerStep = 2 * StepBytes;
        List<long> lengths = [0];

        foreach (long length in FileCleaning.Rewrite(Backend, StepBytes))
        {
            Assert.True(lengths.Count < 1000, "the copy does not end");
            lengths.Add(length);
            for (int i = 0; i < 10; i++)
                _store.Put($"during/{lengths.Count}/{i}", new string('d', WrittenPerStep / 10));
            Backend.CommitNow();
        }

        lengths.Add(Backend.SizeBytes);
        Assert.All(lengths.Zip(lengths.Skip(1)), static step => Assert.InRange(step.Second - step.First, 0, 10 * WrittenPerStep));
        _store.Reopen();
        int kept = Backend.Records().Count(static record => record.Contains("during/", StringComparison.Ordinal));
        Assert.Equal(10 * (lengths.Count - 2), kept);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void RewriteWithinQuota_AtHalfOfTheRoom_GivesWayOnlyToACompaction(bool isCompactionWaiting)
    {
        using BatchingBackend backend = OpenWithQuota();
        Fill(backend, QuotaBytes / 2);
        using IEnumerator<long> steps = FileCleaning.RewriteWithinQuota(backend, StepBytes, () => isCompactionWaiting).GetEnumerator();
        Assert.True(steps.MoveNext());
        Fill(backend, QuotaBytes * 7 / 10);
        Assert.True(steps.MoveNext());
        Fill(backend, QuotaBytes * 8 / 10);

        Exception? failure = Xunit.Record.Exception(() => steps.MoveNext());

        Assert.Equal((isCompactionWaiting, !isCompactionWaiting), (failure is NearQuotaException, backend.KeepsRecords));
    }

    [Fact]
    public void RewriteWithinQuota_BeginsWhileASnapshotPinsDeletedData_GivesWayAtHalfOfTheRoom()
    {
        using BatchingBackend backend = OpenWithQuota();
        Fill(backend, QuotaBytes / 2);
        backend.Put(Bucket.AuthUsers, Bytes("large"), new byte[QuotaBytes * 4 / 10]);
        using IEnumerator<long> steps = FileCleaning.RewriteWithinQuota(backend, StepBytes, static () => true).GetEnumerator();
        using (backend.OpenSnapshot())
        {
            backend.Delete(Bucket.AuthUsers, Bytes("large"));
            backend.CommitNow();
            backend.CommitNow();
            Assert.InRange(backend.PinnedPageBytes, QuotaBytes * 4 / 10, QuotaBytes);
            Assert.True(steps.MoveNext());
        }
        backend.CommitNow();
        Fill(backend, QuotaBytes * 8 / 10);

        Assert.Throws<NearQuotaException>(() => steps.MoveNext());
    }

    [Fact]
    public void Rewrite_HandsTheReplacedFileOver_StillOpen()
    {
        long length = File.Length;
        List<Foundation.Files.IFile> discarded = [];
        Backend.Discard = discarded.Add;
        Compact();

        Backend.Defragment();

        using Foundation.Files.IFile replaced = Assert.Single(discarded);
        Assert.InRange(replaced.Length, Math.Max(length, File.Length + 1), long.MaxValue);
    }

    [Fact]
    public void Rewrite_FileDeletedWhileOpen_BringsItBack()
    {
        var expected = Backend.Records();
        Backend.File.Files.DeleteFile(Backend.File.Path);

        Backend.Defragment();

        _store.Reopen();
        Assert.Equal(expected, Backend.Records());
    }

    [Fact]
    public void Rewrite_KeepsACompactionWaiting_WhichThenRemovesAll()
    {
        _store.Compact(_store.Store.CurrentRevision);
        int before = Backend.Records().Count;
        foreach (long _ in FileCleaning.Rewrite(Backend, StepBytes))
            Assert.True(_store.Store.CompactionStep());
        Assert.Equal(before, Backend.Records().Count);
        _store.FinishCompactions();
        Assert.Equal(600, Backend.Records().Count);
    }

    [Fact]
    public void Rewrite_WhileTheDatabaseIsReplaced_KeepsTheNewOne()
    {
        using (var other = BatchingBackend.Open(_store.Disk, "/data/received", Options, TimeProvider.System))
            other.Apply(5000, () => other.AppendRecord(2, "from the leader"));
        using IEnumerator<long> steps = FileCleaning.Rewrite(Backend, StepBytes).GetEnumerator();
        Assert.True(steps.MoveNext());

        Backend.ReplaceDatabase("/data/received");
        while (steps.MoveNext())
        {
        }

        Assert.EndsWith("=from the leader", Assert.Single(Backend.Records()), StringComparison.Ordinal);
        Assert.Equal(["db"], _store.Disk.List("/data"));
    }

    [Fact]
    public void Rewrite_OfFewSmallValuesBeforeLargeOnes_LeavesNoFreeSpace()
    {
        for (int i = 0; i < 8; i++)
            _store.Put($"large/{i}", new string('L', 100_000 * (Backend.PageSizeBytes / 4096)));
        Compact();
        Backend.Defragment();
        Assert.InRange(Backend.SizeBytes, 0, Backend.Records().Sum(static record => record.Length) * 1.15);
    }

    [Fact]
    public void Erase_WaitsForAReader_AndThenLeavesNoDeletedByte()
    {
        BackendSnapshot reader = Backend.OpenSnapshot();
        List<string> seen = Backend.Records();
        Compact();
        List<string> expected = Backend.Records();
        using IEnumerator<bool> steps = FileCleaning.Erase(Backend, StepBytes).GetEnumerator();
        for (int i = 0; i < 3; i++)
            Assert.Equal((true, false), (steps.MoveNext(), steps.Current));
        using (reader)
        using (BatchingBackend old = OpenCopy(ReadAll(reader)))
            Assert.Equal(seen, old.Records());

        for (int step = 0; steps.MoveNext(); step++)
        {
            using BatchingBackend recovered = Open(_store.Disk.AfterPowerCut(step));
            Assert.Equal(expected.Count, recovered.Records().Count);
            step += SkipSteps(steps, 100);
        }

        Assert.False(HasSecret(_store.Disk.AfterPowerCut(1).ReadAllBytes(DatabasePath)));
        Assert.Equal(expected, Backend.Records());
    }

    public void Dispose() => _store.Dispose();

    private static int SkipSteps(IEnumerator<bool> steps, int count) => Enumerable.Range(0, count).Count(_ => steps.MoveNext());

    private static bool HasSecret(byte[] bytes) => bytes.AsSpan().IndexOf("SECRET"u8) >= 0;

    // In pieces that end in the middle of pages.
    private static byte[] ReadAll(BackendSnapshot snapshot)
    {
        byte[] copy = new byte[snapshot.Length];
        for (int at = 0; at < copy.Length;)
            at += snapshot.Read(copy.AsSpan(at, Math.Min(3001, copy.Length - at)));
        return copy;
    }

    private static BatchingBackend OpenCopy(byte[] content)
    {
        CrashDisk disk = NewDisk();
        disk.Install(DatabasePath, content);
        using (BoltDatabase database = BoltDatabase.Open(disk, DatabasePath, new BoltOptions { ReadOnly = true, InitialMapBytes = 0 }))
            Assert.Empty(database.Check());
        return Open(disk);
    }

    private void Compact()
    {
        _store.Compact(_store.Store.CurrentRevision);
        _store.FinishCompactions();
    }

    private BatchingBackend OpenWithQuota() =>
        BatchingBackend.Open(_store.Disk, "/data/small", Options with { QuotaBackendBytes = QuotaBytes }, TimeProvider.System);

    private void Fill(BatchingBackend backend, long untilBytes)
    {
        while (backend.NeededBytes < untilBytes)
        {
            backend.Apply((ulong)++_filledRevision, () => backend.AppendRecord(_filledRevision, new string('v', 10_000)));
            backend.CommitNow();
        }
    }
}
