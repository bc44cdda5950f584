using Etcd.TestKit.Disks;

namespace Etcd.Bolt.Tests;

/// <summary>A copy has no holes, however few records each of its commits adds.</summary>
public sealed class CopySizeTests
{
    private const int Records = 120;

    [Theory]
    [InlineData(25_000, 25_000, 1)]
    [InlineData(25_000, 25_000, 4)]
    [InlineData(25_000, 25_000, 5)]
    [InlineData(1, 100_000, 3)]
    public void Copy_OfLargeValuesInManyCommits_HasAllRecordsAndFewFreePages(int minBytes, int maxBytes, int recordsPerCommit)
    {
        var disk = new CrashDisk(1);
        var random = new Random(1);
        byte[][] values =
            [.. Enumerable.Range(0, Records).Select(i => Enumerable.Repeat((byte)i, random.Next(minBytes, maxBytes)).ToArray())];
        using BoltDatabase source = BoltDatabase.Open(disk, "/db");
        using (BoltWriteTransaction write = source.BeginWrite())
        {
            BoltWriteBucket bucket = write.CreateBucket("b"u8);
            for (int i = 0; i < Records; i++)
                bucket.Put(Key(i), values[i]);
            write.Commit();
        }

        source.CompactTo("/offline", recordsPerCommit: recordsPerCommit, cancellation: TestContext.Current.CancellationToken);
        using (BoltRewrite rewrite = source.BeginRewrite("/online", "b"u8))
        using (BoltReadTransaction read = source.BeginRead())
        {
            while (rewrite.CopyNext(read, (long)recordsPerCommit * maxBytes))
            {
            }
            rewrite.Finish(read);
        }

        Assert.All(["/offline", "/online"], path => Check(disk, path, values));
    }

    /// <summary>The keys are long, so that the tree has several levels of branches.</summary>
    private static byte[] Key(int number) => [(byte)number, .. new byte[200]];

    private static void Check(CrashDisk disk, string path, byte[][] values)
    {
        using BoltDatabase copy = BoltDatabase.Open(disk, path);
        Assert.Empty(copy.Check(TestContext.Current.CancellationToken));
        Assert.InRange(copy.SizeBytes, 0, copy.InUseBytes * 1.02);
        using BoltReadTransaction read = copy.BeginRead();
        for (int i = 0; i < Records; i++)
            Assert.True(read.Bucket("b"u8).TryGet(Key(i), out ReadOnlySpan<byte> value) && value.SequenceEqual(values[i]));
    }
}
