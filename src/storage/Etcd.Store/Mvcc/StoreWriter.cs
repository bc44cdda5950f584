using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Changes the store on behalf of one write request at a time: all its changes share one main revision.</summary>
/// <remarks>Between <see cref="Begin"/> and <see cref="End"/> reads of the same request see its changes.</remarks>
internal sealed class StoreWriter(BatchingBackend backend, KeyIndex index, ILeaseKeys leases, ChangeLog changes, StoreCounts counts)
{
    private static int DeleteChunkBytes => Limit.Of(256 << 10, least: 32);
    private static int DeleteChunkKeys => Limit.Of(1024, least: 2);
    private readonly List<byte[]> _doomed = [];
    private long _main;
    private int _sub;

    /// <summary>Revision after the last finished request.</summary>
    public long CurrentRevision { get; private set; } = 1;

    public bool HasChanges => _sub > 0;

    /// <summary>Revision of the request's changes, if it makes any.</summary>
    public long NextRevision => _main;

    /// <summary>Revision that the request reads at: its own once it has changed something.</summary>
    public long ReadRevision => HasChanges ? _main : CurrentRevision;

    /// <summary>Only when the store is opened.</summary>
    public void Restore(long currentRevision) => CurrentRevision = currentRevision;

    public void Begin()
    {
        backend.Owner.Assert();
        _main = CurrentRevision + 1;
        _sub = 0;
    }

    /// <returns>The revision after the request: the next one if it changed anything.</returns>
    public long End()
    {
        CurrentRevision = ReadRevision;
        _sub = 0;
        return CurrentRevision;
    }

    /// <summary>The key's entry, if it exists now.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, out KeyEntry entry) => index.View.TryFind(key, out entry) && !entry.IsTombstone;

    /// <summary>Stores a pair.</summary>
    /// <param name="key">Not empty.</param>
    /// <param name="lease">0 for none; it exists.</param>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease)
    {
        bool known = index.Seek(key, out KeyEntry entry);
        bool exists = known && !entry.IsTombstone;
        KeyEntry old = entry;
        Revision previous = exists ? BeforeRequest(old) : default;
        var fields = new KeyValueFields
        {
            Key = key,
            CreateRevision = exists ? entry.CreateMain : _main,
            ModRevision = _main,
            Version = exists ? entry.Version + 1 : 1,
            Value = value,
            Lease = lease,
        };
        Memory<byte> record = Append(fields, tombstone: false);
        if (known)
            index.PushHistory(ref entry);
        entry.CreateMain = fields.CreateRevision;
        entry.Version = fields.Version;
        Finish(key, ref entry, record.Length, tombstone: false, lease != 0);
        if (lease != 0)
            leases.Attach(lease, KeyOf(record, key.Length)); // This also detaches it from any other lease.
        else if (old.HasLease)
            leases.Detach(key);
        changes.Add(new Change(new Revision(_main, _sub), IsDelete: false, record, previous));
        counts.Put(key.Length + value.Length);
        _sub++;
    }

    /// <summary>Deletes every key of the range that exists.</summary>
    /// <returns>How many that were.</returns>
    public long DeleteRange(in KeyRange range)
    {
        counts.Delete();
        if (range.IsSingle)
            return Delete(range.Key) ? 1 : 0;
        long deleted = 0;
        ReadOnlySpan<byte> from = range.Key;
        // In chunks: the index must not be walked while it is changed.
        for (bool isFull = true; isFull;)
        {
            isFull = false;
            IndexCursor cursor = index.View.Scan(from, range.End, range.HasEnd);
            for (int bytes = 0; !isFull && cursor.MoveNext();)
            {
                if (cursor.Entry.IsTombstone)
                    continue;
                byte[] key = new byte[cursor.KeyLength];
                cursor.CopyKey(key);
                _doomed.Add(key);
                bytes += key.Length;
                isFull = _doomed.Count == DeleteChunkKeys || bytes >= DeleteChunkBytes;
            }
            foreach (byte[] key in _doomed)
                Delete(key);
            deleted += _doomed.Count;
            from = _doomed.Count > 0 ? _doomed[^1] : default; // It is deleted, so it is not found again.
            _doomed.Clear();
        }
        return deleted;
    }

    /// <returns>False if the key does not exist.</returns>
    public bool Delete(ReadOnlySpan<byte> key)
    {
        if (!index.Seek(key, out KeyEntry entry) || entry.IsTombstone)
            return false;
        KeyEntry old = entry;
        Revision previous = BeforeRequest(old);
        Memory<byte> record = Append(new KeyValueFields { Key = key }, tombstone: true);
        index.PushHistory(ref entry);
        index.NoteDeletion(_main, key.Length);
        entry.CreateMain = 0;
        entry.Version = 0;
        Finish(key, ref entry, record.Length, tombstone: true, hasLease: false);
        if (old.HasLease)
            leases.Detach(key);
        changes.Add(new Change(new Revision(_main, _sub), IsDelete: true, record, previous));
        changes.Deletions?.Deleted(key);
        _sub++;
        return true;
    }

    /// <summary>The pair that watchers get as the previous one. A delete without an end may remove what its transaction has put.</summary>
    private Revision BeforeRequest(in KeyEntry entry) =>
        entry.ModMain < _main ? entry.Mod : index.View.TryResolve(entry, _main - 1, out Revision before) ? before : default;

    private Memory<byte> Append(in KeyValueFields fields, bool tombstone)
    {
        Memory<byte> record = backend.TakeRecordMemory(fields.EncodedSize);
        var writer = new WireWriter(record.Span);
        fields.WriteTo(ref writer);
        backend.AppendRecord(new Revision(_main, _sub), tombstone, record);
        return record;
    }

    private void Finish(ReadOnlySpan<byte> key, ref KeyEntry entry, int recordBytes, bool tombstone, bool hasLease)
    {
        entry.ModMain = _main;
        entry.ModSub = _sub;
        entry.IsTombstone = tombstone;
        entry.HasLease = hasLease;
        entry.RecordBytes = recordBytes;
        index.Write(key, entry);
    }

    // The key's bytes as they lie in its own record: they outlive the request.
    private static ReadOnlyMemory<byte> KeyOf(ReadOnlyMemory<byte> record, int length) =>
        record.Slice(WireWriter.BytesFieldSize(KeyValueFields.KeyField, length) - length, length);
}
