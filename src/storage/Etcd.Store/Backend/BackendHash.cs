using Etcd.Bolt;
using Etcd.Foundation;

namespace Etcd.Store.Backend;

/// <summary>The hash of Maintenance.Hash: CRC-32C over every bucket's name, keys and values (docs/formats/disk.md#database-hash).</summary>
internal static class BackendHash
{
    /// <remarks>Of the plain records, so that it does not depend on a member's data key.</remarks>
    public static uint Compute(BoltReadTransaction transaction, DatabaseFormat format)
    {
        uint hash = 0;
        BoltCursor buckets = transaction.Cursor();
        for (bool more = buckets.First(); more; more = buckets.Next())
        {
            hash = Crc32C.Update(hash, buckets.Key);
            Bucket? bucket = BucketNames.Find(buckets.Key);
            BoltBucket stored = transaction.Bucket(buckets.Key);
            if (bucket is { } named && DatabaseFormat.HidesNames(named))
            {
                foreach ((byte[] name, byte[] value) in format.List(stored, named))
                    hash = Crc32C.Update(Crc32C.Update(hash, name), value);
                continue;
            }
            BoltCursor records = stored.Cursor();
            for (bool found = records.First(); found; found = records.Next())
            {
                if (bucket == Bucket.Meta && DiffersBetweenMembers(records.Key))
                    continue;
                hash = Crc32C.Update(hash, records.Key);
                hash = Crc32C.Update(hash, bucket == Bucket.Key ? format.ReadRecord(records.Key, records.Value) : records.Value);
            }
        }
        return hash;
    }

    private static bool DiffersBetweenMembers(ReadOnlySpan<byte> metaKey) =>
        metaKey.SequenceEqual(BucketNames.ConsistentIndex)
        || metaKey.SequenceEqual(BucketNames.Term)
        || metaKey.SequenceEqual(BucketNames.StorageVersion)
        || metaKey.SequenceEqual(BucketNames.Encryption);
}
