using Etcd.Foundation.Files;
using Etcd.TestKit.Disks;

namespace Etcd.Bolt.Tests;

/// <summary>A database with free pages and with values of many pages arrives in pieces.</summary>
public sealed class ArrivalTests
{
    private static readonly BoltOptions s_options = new() { ChecksumPath = "/sums", PageSizeBytes = 4096, InitialMapBytes = 0 };

    private readonly CrashDisk _disk = new(1);
    private readonly byte[] _snapshot;
    private readonly long _inUseBytes;

    public ArrivalTests()
    {
        var random = new Random(1);
        using BoltDatabase source = BoltDatabase.Open(_disk, "/source", new BoltOptions { PageSizeBytes = 4096, InitialMapBytes = 0 });
        for (int commit = 0; commit < 5; commit++)
        {
            using BoltWriteTransaction write = source.BeginWrite();
            BoltWriteBucket bucket = write.CreateBucketIfMissing("b"u8);
            // Values of zeros look like free pages.
            for (int i = 0; i < 60; i++)
                bucket.Put([(byte)random.Next(200)], new byte[random.Next(20_000)]);
            write.Commit();
        }
        using BoltSnapshot snapshot = source.BeginSnapshot();
        _snapshot = new byte[snapshot.Transaction.SizeBytes];
        snapshot.Read(_snapshot);
        _inUseBytes = source.InUseBytes - source.PendingBytes;
    }

    [Theory]
    [InlineData(100)]
    [InlineData(5000)]
    [InlineData(int.MaxValue)]
    public void Snapshot_Opened_IsNotReadAgain_AndHasItsFreePagesAndChecksums(int pieceBytes)
    {
        KnownPages? known = Receive(_snapshot, hasBlankFreePages: true, pieceBytes);
        long readAheadBytes = 0;
        _disk.Prefetched = (_, bytes) => readAheadBytes += bytes;

        using BoltDatabase opened = Open(known);

        Assert.Equal(0, readAheadBytes);
        Assert.InRange(_inUseBytes, 1, _snapshot.Length - 4096);
        AssertWhole(opened);
    }

    [Fact]
    public void CopyByBbolt_WithOldContentInItsFreePages_GetsThemBack()
    {
        using BoltDatabase opened = Open(Receive(_disk.ReadAllBytes("/source")[.._snapshot.Length], hasBlankFreePages: false));

        AssertWhole(opened);
    }

    [Fact]
    public void Damage_AfterTheArrival_IsFound()
    {
        KnownPages? known = Receive(_snapshot, hasBlankFreePages: true);
        int leaf = Enumerable.Range(2, (_snapshot.Length / 4096) - 2).First(page => _snapshot[(page * 4096) + 12] > 0);
        using (IFile file = _disk.OpenFile("/db", FileOpenMode.ReadWrite))
            file.Write(((leaf + 1L) * 4096) + 1, [0xFF]);

        using BoltDatabase opened = Open(known);

        Assert.Throws<Foundation.CorruptException>(() => opened.Checksums!.Scrub(offset: 0, _snapshot.Length, out _));
    }

    [Fact]
    public void Bytes_ThatAreNotOneWholeDatabase_TellNothing()
    {
        Assert.Null(Receive(_snapshot[..^4096], hasBlankFreePages: true));
        Assert.Null(Receive(_snapshot[4000..], hasBlankFreePages: true));
        Assert.Null(Receive([], hasBlankFreePages: true));
    }

    private KnownPages? Receive(byte[] bytes, bool hasBlankFreePages, int pieceBytes = 10_000)
    {
        var arrival = new BoltArrival(_disk, s_options.ChecksumPath, hasBlankFreePages);
        foreach (byte[] piece in bytes.Chunk(pieceBytes))
            arrival.Add(piece);
        using IFile file = _disk.OpenFile("/db", FileOpenMode.Truncate);
        file.Write(0, bytes);
        return arrival.Finish();
    }

    private BoltDatabase Open(KnownPages? known) => BoltDatabase.Open(_disk, "/db", s_options, known, CancellationToken.None);

    private void AssertWhole(BoltDatabase opened)
    {
        Assert.Equal(_inUseBytes, opened.InUseBytes);
        Assert.Empty(opened.Check(CancellationToken.None));
        Assert.Null(opened.Checksums!.Scrub(offset: 0, _snapshot.Length, out _));
    }
}
