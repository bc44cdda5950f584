using Etcd.TestKit.Disks;

namespace Etcd.Bolt.Tests;

/// <summary>A file of 1,000 values of 15 KB, and a cache for all of it or for a tenth.</summary>
public sealed class ReadAheadTests
{
    private const int Values = 1000, ValueBytes = 15_000, FileBytes = Values * ValueBytes;

    private static readonly BoltOptions s_options = new() { NoFreelistSync = true, ChecksumPath = "/sums", PageSizeBytes = 4096 };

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
    public void LookUp_OfALargeValue_AsksForItInOneRead_UnlessOnlyAPartIsWanted()
    {
        using BoltDatabase database = Open(cacheBytes: 2 * FileBytes);
        using BoltReadTransaction read = database.BeginRead();
        BoltBucket bucket = read.Bucket("b"u8).AsWriteOnce();
        Assert.True(bucket.TryGetUnverified(Key(501), out _));
        Assert.Empty(_asked);
        Assert.True(bucket.TryGetPlace(Key(501), out BoltPlace place));
        Assert.True(Covers([Assert.Single(_asked)], place));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Walk_OverSmallValuesThatFitTheCache_ReadsAheadUnlessItExpectsThemThere(bool expectsCached)
    {
        using BoltDatabase database = Open(cacheBytes: 2 * FileBytes);
        using (BoltWriteTransaction write = database.BeginWrite())
        {
            BoltWriteBucket small = write.CreateBucket("small"u8);
            for (int i = 0; i < Values; i++)
                small.Put(Key(i), new byte[100]);
            write.Commit();
        }
        using BoltReadTransaction read = database.BeginRead();
        BoltCursor cursor = read.Bucket("small"u8).Cursor();
        cursor.ExpectsCached = expectsCached;
        for (bool isAt = cursor.First(); isAt; isAt = cursor.Next())
            Assert.True(read.Bucket("small"u8).TryGetPlace(cursor.Key, out _));
        Assert.Equal(expectsCached, _asked.Count == 0);
    }

    [Fact]
    public void Prefetch_OfScatteredKeys_AsksForTheirValuesAndLittleElse()
    {
        using BoltDatabase database = Open(cacheBytes: FileBytes / 10);
        using BoltReadTransaction read = database.BeginRead();
        BoltBucket bucket = read.Bucket("b"u8);
        byte[][] keys = [Key(900), Key(17), Key(501), Key(Values + 5)];

        bucket.Prefetch([.. keys.SelectMany(static key => key)], keyBytes: 2);

        (long Offset, long Length)[] asked = [.. _asked];
        Assert.All(keys[..3], key => Assert.True(bucket.TryGetPlace(key, out BoltPlace place) && Covers(asked, place)));
        Assert.InRange(asked.Sum(static part => part.Length), 3 * ValueBytes, 20 * ValueBytes);
    }

    [Fact]
    public void Rewrite_Opened_IsNotReadAgain_AndHasItsChecksums()
    {
        using BoltDatabase source = Open(cacheBytes: FileBytes / 10);
        using BoltRewrite rewrite = source.BeginRewrite("/copy", "b"u8);
        byte[] sums = _disk.ReadAllBytes("/sums");
        KnownPages known;
        using (BoltReadTransaction read = source.BeginRead())
        {
            Assert.True(rewrite.CopyNext(read, maxBytes: FileBytes / 3));
            known = rewrite.Finish(read);
        }
        Assert.Equal(sums, _disk.ReadAllBytes("/sums"));
        source.Dispose();
        _disk.Rename("/copy", "/db");
        _asked.Clear();

        using (BoltDatabase copy = BoltDatabase.Open(_disk, "/db", s_options, known, TestContext.Current.CancellationToken))
        {
            Assert.Empty(_asked);
            Assert.Empty(copy.Check());
            using BoltWriteTransaction empty = copy.BeginWrite();
            empty.Commit();
        }

        using BoltDatabase reopened = Open(cacheBytes: FileBytes / 10);
        Assert.True(reopened.Checksums!.WereFound);
        Assert.Null(reopened.Checksums.Scrub(offset: 0, maxBytes: 2 * FileBytes, out _));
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
