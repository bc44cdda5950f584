using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Reads the pairs of a range without their values, in key order.</summary>
/// <remarks>The index has every other field of a key's newest pair, except its lease. Only an older pair or a lease is read from its
/// record, so the cost does not grow with the values.</remarks>
internal ref struct PairsWithoutValues
{
    private readonly ReadView _view;
    private readonly long _revision;
    private readonly ReadOnlySpan<Revision> _found;
    private IndexCursor _cursor;
    private RecordFinder _finder;
    private byte[]? _buffer;
    private int _next;

    /// <param name="firstKey">The start of the range.</param>
    /// <param name="revision">The revision at which the range was read.</param>
    /// <param name="found">Revisions that the range had then, in key order. Those that were read may be overwritten.</param>
    public PairsWithoutValues(in ReadView view, ReadOnlySpan<byte> firstKey, long revision, ReadOnlySpan<Revision> found)
    {
        (_view, _revision, _finder) = (view, revision, new RecordFinder(view.Records));
        _found = found;
        _cursor = view.Index.Scan(firstKey, default, hasEnd: false);
    }

    /// <summary>Reads the next pair, which is valid until the next call.</summary>
    /// <param name="needsLease">False if the caller does not look at the lease.</param>
    /// <returns>False if its record is missing, because a compaction has removed it.</returns>
    public bool TryReadNext(bool needsLease, out KeyValueFields pair)
    {
        Revision wanted = _found[_next++];
        while (_cursor.MoveNext() && !(_view.Index.TryResolve(_cursor.Entry, _revision, out Revision revision) && revision == wanted))
        {
        }
        KeyEntry entry = _cursor.Entry;
        // The index took its fields from the record, so they are as suspect as a damaged record is.
        if (entry.Mod != wanted || (needsLease && entry.HasLease) || _view.Records.IsQuarantined(wanted))
            return TryReadRecord(wanted, out pair);
        if (_buffer is null || _buffer.Length < _cursor.KeyLength)
            _buffer = new byte[2 * _cursor.KeyLength];
        _cursor.CopyKey(_buffer);
        pair = new KeyValueFields
        {
            Key = _buffer.AsSpan(0, _cursor.KeyLength),
            CreateRevision = entry.CreateMain,
            ModRevision = entry.ModMain,
            Version = entry.Version,
        };
        return true;
    }

    private bool TryReadRecord(Revision revision, out KeyValueFields pair)
    {
        _finder.Prefetch(_found, _next - 1);
        bool isFound = _finder.TryFind(revision, out RecordPlace place);
        pair = isFound ? RangeQuery.WithoutValue(_view.Records.RecordAt(place, ref _buffer)) : default;
        return isFound;
    }
}
