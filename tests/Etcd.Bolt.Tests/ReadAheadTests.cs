using Etcd.TestKit.Disks;

namespace Etcd.Bolt.Tests;

/// <summary>A file of 1,000 values of 15 KB, and a cache for all of it or for a tenth.</summary>
public sealed class ReadAheadTests
{
    private const int Values = 1000, ValueBytes = 15_000, FileBytes = Values * ValueBytes;

    private static readonly BoltOptions s_options = new() { NoFreelistSync = true, ChecksumPath = "/sums" };

    private readonly CrashDisk _disk = new(1);
    private readonly List<(long Offset, long Length)> _asked = [];

    public ReadAheadTests()
    {
        using (BoltDatabase database = BoltDatabase.Open(_disk, "/db", s_options))
        {
            using BoltWriteTransaction write = database.BeginWrite();
            BoltWriteBucket bucket = write.CreateBucketIfMissing("b"u8);
            for (int i = 0; i < Values; i++)
                bucket.Put(Key(i), new byte[ValueBytes]);
            write.Commit();
        }
        _disk.Prefetched = (offset, length) => _asked.Add((offset, length));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Open_LargerThanTheCache_NeverAsksForTheWholeFile(bool hasChecksums)
    {
        _disk.CacheBytes = FileBytes / 10;
        if (!hasChecksums)
            _disk.DeleteFile("/sums");
        BoltDatabase.Open(_disk, "/db", s_options).Dispose();
        Assert.InRange(_asked.Max(static part => part.Length), 1, 8 << 20);
        // Of the leaves, only the heads are needed.
        Assert.Equal(hasChecksums, _asked.Sum(static part => part.Length) < FileBytes / 4);
    }

    [Fact]
    public void Walk_LargerThanTheCache_AsksForValuesBeforeItReachesThem()
    {
        using BoltDatabase database = Open(cacheBytes: FileBytes / 10);
        using BoltReadTransaction read = database.BeginRead();
        BoltCursor cursor = read.Bucket("b"u8).Cursor();
        int early = 0, known = 0;
        for (bool isAt = cursor.First(); isAt; known = _asked.Count, isAt = cursor.Next())
            early += Covers(_asked.Take(known), cursor.Place) ? 1 : 0;
        Assert.InRange(early, Values * 95 / 100, Values);
    }

    [Fact]
    public void LookUp_LargerThanTheCache_AsksForItsValueInOneRead()
    {
        using BoltDatabase database = Open(cacheBytes: FileBytes / 10);
        using BoltReadTransaction read = database.BeginRead();
        Assert.True(read.Bucket("b"u8).AsWriteOnce().TryGetPlace(Key(501), out BoltPlace place));
        Assert.True(Covers([Assert.Single(_asked)], place));
    }

    [Fact]
    public void Reads_ThatFitTheCache_AskForNothing()
    {
        using BoltDatabase database = Open(cacheBytes: 2 * FileBytes);
        using BoltReadTransaction read = database.BeginRead();
        BoltCursor cursor = read.Bucket("b"u8).Cursor();
        for (bool isAt = cursor.First(); isAt; isAt = cursor.Next())
            Assert.True(read.Bucket("b"u8).TryGetPlace(cursor.Key, out _));
        Assert.Empty(_asked);
    }

    private static byte[] Key(int number) => [(byte)(number >> 8), (byte)number];

    private static bool Covers(IEnumerable<(long Offset, long Length)> asked, BoltPlace value) =>
        asked.Any(part => part.Offset < value.Offset + value.Bytes && value.Offset + value.Bytes <= part.Offset + part.Length);

    private BoltDatabase Open(long cacheBytes)
    {
        _disk.CacheBytes = cacheBytes;
        BoltDatabase database = BoltDatabase.Open(_disk, "/db", s_options);
        _asked.Clear();
        return database;
    }
}
