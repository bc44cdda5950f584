using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Store.Backend;

namespace Etcd.Store.AtRest;

/// <summary>What <c>snapshot status</c> tells about a database file.</summary>
/// <param name="Hash">CRC-32C over the names, keys and values of all buckets, as they are stored. Not the one of Maintenance.Hash,
/// which leaves out what differs between members.</param>
/// <param name="Revision">Of the last record; 0 if there is none.</param>
/// <param name="KeyCount">Keys that exist.</param>
/// <param name="SizeBytes">Of the database, without a checksum after it.</param>
/// <param name="StorageVersion">As the file has it; null if it was written by etcd up to 3.5.</param>
public sealed record DatabaseSummary(uint Hash, long Revision, long KeyCount, long SizeBytes, string? StorageVersion)
{
    /// <exception cref="CorruptException">A record is damaged.</exception>
    /// <exception cref="BoltException">It is not a database of etcd.</exception>
    public static DatabaseSummary Read(BoltReadTransaction transaction, DatabaseFormat format)
    {
        uint hash = 0;
        BoltCursor buckets = transaction.Cursor();
        for (bool more = buckets.First(); more; more = buckets.Next())
        {
            hash = Crc32C.Update(hash, buckets.Key);
            BoltCursor records = transaction.Bucket(buckets.Key).Cursor();
            for (bool found = records.First(); found; found = records.Next())
                hash = Crc32C.Update(Crc32C.Update(hash, records.Key), records.Value);
        }
        return new DatabaseSummary(
            hash,
            LastRevision(transaction),
            StoredKeySpace.Read(transaction, format).KeyCount,
            transaction.SizeBytes,
            StoredVersions.Read(transaction).Storage?.ToString());
    }

    /// <summary>Revision of the last record; 0 if there is none.</summary>
    internal static long LastRevision(BoltReadTransaction transaction)
    {
        BoltCursor records = transaction.Bucket(BucketNames.Of(Bucket.Key)).Cursor();
        return records.Last() ? RevisionKey.Parse(records.Key, out _).Main : 0;
    }
}
