using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.Protocol.Kv;
using Etcd.Store.Backend;
using Etcd.Store.Comparing;
using Etcd.Store.Mvcc;
using Etcd.TestKit;
using Google.Protobuf;

namespace Etcd.Store.Tests;

public sealed class ComparisonTests : IDisposable
{
    private const int Compacted = 5;

    private readonly TempDirectory _folder = new();

    /// <summary>A record is a revision, a key and a value. One without a value is a tombstone.</summary>
    [Theory]
    [InlineData("an unfinished compaction", "2ax 3ay 6az", "3ay 6az", null)]
    [InlineData("a kept tombstone", "5a 6bx", "6bx", null)]
    [InlineData("a compaction has lost a live key", "2ax 6bx", "6bx", 2)]
    [InlineData("a deleted key is back", "2ax 3a", "2ax", 2)]
    [InlineData("another value", "2ax 6ay", "2ax 6az", 6)]
    [InlineData("a missing last write", "6ax 7ay", "6ax", 7)]
    public void Keys_DifferOnlyIfAClientCanTell(string situation, string one, string other, int? revision)
    {
        using BoltDatabase first = WithKeys(one), second = WithKeys(other);
        using BoltReadTransaction left = first.BeginRead(), right = second.BeginRead();

        Assert.Equal((situation, revision), (situation, (int?)new KeyComparison(left, right, default).Run()?.FirstRevision));
        Assert.Equal(revision, new KeyComparison(right, left, default).Run()?.FirstRevision);
    }

    [Theory]
    [InlineData(Bucket.Lease, "1005", "1006", true)] // The TTL.
    [InlineData(Bucket.Lease, "1005", "10051803", false)] // The remaining time.
    [InlineData(Bucket.AuthUsers, "120161", "120162", true)] // The hash.
    [InlineData(Bucket.AuthRoles, "12050801120161", "12050802120161", true)] // The type of a permission.
    [InlineData(Bucket.Auth, "01", "02", true)]
    [InlineData(Bucket.Cluster, "01", "02", true)]
    [InlineData(Bucket.Meta, "01", "02", false)]
    public void OtherRecords_Differ(Bucket bucket, string one, string other, bool differ)
    {
        SmallBuckets Read(string hex)
        {
            using BoltDatabase database = Create((bucket, [1], Convert.FromHexString(hex)));
            using BoltReadTransaction content = database.BeginRead();
            return SmallBuckets.Read(content, hasOwnSalts: false);
        }

        Assert.Equal(differ, Read(one).Compare(Read(other)).Count > 0);
    }

    public void Dispose() => _folder.Dispose();

    private BoltDatabase WithKeys(string records) => Create(records.Split(' ').Select(static text => (
            Bucket.Key,
            RevisionKey.Write(new byte[RevisionKey.TombstoneBytes], new Revision(text[0] - '0', 0), tombstone: text.Length == 2).ToArray(),
            new KeyValue { Key = ByteString.CopyFromUtf8(text[1..2]), Value = ByteString.CopyFromUtf8(text[2..]) }.ToByteArray()))
        .Append((Bucket.Meta, MetaRecords.ScheduledCompaction, MetaRecords.Encode(Compacted))));

    private BoltDatabase Create(params IEnumerable<(Bucket Bucket, byte[] Key, byte[] Value)> records)
    {
        var database = BoltDatabase.Open(RealFileSystem.Instance, _folder.Combine($"{Guid.NewGuid():N}"));
        using BoltWriteTransaction writing = database.BeginWrite();
        foreach ((Bucket bucket, byte[] key, byte[] value) in records)
            writing.CreateBucketIfMissing(BucketNames.Of(bucket)).Put(key, value);
        writing.Commit();
        return database;
    }
}
