using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Rebuilds the key index from the records of the database, in revision order (docs/formats/disk.md#revision-keys).</summary>
internal sealed class StoreLoader(KeyIndex index, BackendView records, ILeaseKeys leases)
{
    private long _lastMain = 1;

    /// <returns>The store's revision: that of the last record, or of the last compaction if it is higher.</returns>
    public long Load(long compactedRevision)
    {
        RecordCursor cursor = records.Scan(new Revision(1, 0));
        while (cursor.MoveNext())
            Add(cursor.Revision, cursor.IsTombstone, cursor.Value);
        return Math.Max(_lastMain, compactedRevision);
    }

    private void Add(Revision revision, bool tombstone, ReadOnlySpan<byte> record)
    {
        KeyValueFields fields = KeyValueFields.Parse(record);
        _lastMain = revision.Main;
        bool known = index.Seek(fields.Key, out KeyEntry entry);
        // Record by record, as when they were written: a table of all leased keys would need memory that the writes did not.
        if (!tombstone && fields.Lease != 0 && leases.Exists(fields.Lease))
            leases.Attach(fields.Lease, fields.Key.ToArray());
        else if (known && entry.HasLease)
            leases.Detach(fields.Key);
        if (tombstone && known && entry.IsTombstone)
            return; // Compat: a second deletion in a row is not listed, so the next compaction removes its record.
        if (known)
            index.PushHistory(ref entry);
        if (tombstone)
            index.NoteDeletion(revision.Main, fields.Key.Length);
        bool continues = known && !entry.IsTombstone;
        // If the first records of a key were compacted away, the next one tells how often it was changed; from there on etcd counts.
        entry.CreateMain = tombstone ? 0 : continues ? entry.CreateMain : known ? revision.Main : fields.CreateRevision;
        entry.Version = tombstone ? 0 : continues ? entry.Version + 1 : known ? 1 : fields.Version;
        entry.ModMain = revision.Main;
        entry.ModSub = revision.Sub;
        entry.IsTombstone = tombstone;
        entry.HasLease = !tombstone && fields.Lease != 0;
        entry.RecordBytes = record.Length;
        index.Write(fields.Key, entry);
    }
}
