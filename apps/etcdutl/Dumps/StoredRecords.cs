using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Store.Backend;

namespace Etcdutl.Dumps;

/// <summary>The records of a bucket as they were written, the newest first. Only an encrypted bucket needs a key.</summary>
internal static class StoredRecords
{
    /// <returns>Whether to go on.</returns>
    public delegate bool Visitor(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    public static void Visit(BoltReadTransaction transaction, byte[] name, Keyring keys, string path, Visitor visit)
    {
        Bucket? known = BucketNames.Find(name);
        if (known is { } small && DatabaseFormat.HidesNames(small))
        {
            List<(byte[] Name, byte[] Value)> pairs = DatabaseFormat.Read(transaction, keys, path).List(transaction.Bucket(name), small);
            for (int i = pairs.Count - 1; i >= 0 && visit(pairs[i].Name, pairs[i].Value);)
                i--;
            return;
        }
        DatabaseFormat format = known == Bucket.Key ? DatabaseFormat.Read(transaction, keys, path) : new DatabaseFormat(null, path);
        BoltCursor records = transaction.Bucket(name).Cursor();
        for (bool more = records.Last(); more && visit(records.Key, format.ReadRecord(records.Key, records.Value));)
            more = records.Previous();
    }
}
