using Etcd.Bolt;
using Etcd.Store.Backend;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcd.Store.Tests.Backend;

/// <summary>The stored list of damaged records (docs/formats/checksums.md#damaged-records).</summary>
public sealed class QuarantineTests : IDisposable
{
    private static readonly byte[][] s_keys =
        [Key(2, 0, isTombstone: false), Key(258, 1, isTombstone: true), Key(1L << 32, 256, isTombstone: false)];

    private readonly byte[] _golden = File.ReadAllBytes(Path.Combine(Golden.Root, "damaged-records-v1.bin"));
    private readonly BoltDatabase _database = BoltDatabase.Open(new CrashDisk(1), "/db", new BoltOptions { InitialMapBytes = 0 });

    [Fact]
    public void Write_RecordsInAnyOrder_GivesTheGoldenList()
    {
        using (BoltWriteTransaction transaction = _database.BeginWrite())
        {
            transaction.CreateBucket("meta"u8);
            Quarantine.Of([s_keys[2], s_keys[0], s_keys[1]])!.Write(transaction);
            transaction.Commit();
        }
        using BoltReadTransaction reading = _database.BeginRead();
        Assert.True(reading.Bucket("meta"u8).TryGet("damagedRecords"u8, out ReadOnlySpan<byte> stored));
        Assert.Equal(_golden, stored.ToArray());
    }

    [Fact]
    public void Read_GoldenList_NamesItsRecords() => Assert.Equal(s_keys, Read(_golden, s_keys)!.Keys);

    [Fact]
    public void Read_ARecordWasCompacted_LeavesItOut() => Assert.Equal(s_keys[1..], Read(_golden, s_keys[1..])!.Keys);

    [Fact]
    public void Read_AnotherVersion_FindsNoList() => Assert.Null(Read([2, .. _golden[1..]], s_keys));

    public void Dispose() => _database.Dispose();

    private static byte[] Key(long main, int sub, bool isTombstone) =>
        RevisionKey.Write(new byte[RevisionKey.TombstoneBytes], new Revision(main, sub), isTombstone).ToArray();

    private Quarantine? Read(byte[] list, byte[][] records)
    {
        using (BoltWriteTransaction transaction = _database.BeginWrite())
        {
            transaction.CreateBucket("meta"u8).Put("damagedRecords"u8, list);
            BoltWriteBucket bucket = transaction.CreateBucket("key"u8);
            foreach (byte[] key in records)
                bucket.Put(key, "record"u8);
            transaction.Commit();
        }
        using BoltReadTransaction reading = _database.BeginRead();
        return Quarantine.Read(reading);
    }
}
