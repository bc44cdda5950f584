using System.Buffers;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc;

/// <summary>The key-value pairs of one answer, in its order, where they lie in the store: located and measured first, since a length
/// goes before a message, then written from there piece by piece.</summary>
/// <remarks>Keeps a view pinned until it is disposed. Not thread-safe.</remarks>
/// <param name="view">Pinned; belongs to this object from here on.</param>
/// <param name="keys">Null if the pairs have their values. Otherwise these pairs come before the located ones.</param>
/// <param name="field">Number of the field that each pair becomes.</param>
internal sealed class RangeRecords(BackendView view, KeyList? keys, int field) : IDisposable
{
    /// <summary>In a <see cref="RecordPlace"/>: the record is in <see cref="_kept"/>, or in <see cref="_uncommitted"/>.</summary>
    private const int IsKept = -2, IsUncommitted = -3;

    /// <summary>Values are verified as they are sent. Damage then breaks the response off, so those of its first bytes are also verified
    /// before it begins.</summary>
    private static int VerifiedAheadBytes => 8 * StoredReply.SmallBytes;

    private readonly KeyList _keys = keys ?? default;
    private readonly bool _isKeysOnly = keys is not null;
    private BackendView _view = view;
    private RecordPlace[] _places = [];
    // Records that the store does not have any more.
    private List<byte[]>? _kept;
    // Records that are not in the view's pages, and their batches.
    private List<(Revision Revision, int Batch)>? _uncommitted;
    private LastingRecords[] _batches = [];
    private int _count;
    private int _next;
    private int _writtenKeyBytes;
    // Of the next record, which a piece has ended in.
    private int _writtenBytes;
    private bool _waitsForClient;

    /// <summary>Encoded size of all pairs.</summary>
    public long Bytes { get; private set; }

    public int Count => _keys.Count + _count;

    /// <summary>User key of the last pair; empty if there is none.</summary>
    public ReadOnlySpan<byte> LastKey
    {
        get
        {
            byte[]? buffer = null;
            return _count == 0 ? _keys.LastKey.Span : KeyValueFields.Parse(WholeRecordAt(_places[_count - 1], ref buffer)).Key;
        }
    }

    /// <summary>Finds the records. Called once.</summary>
    /// <returns>False if one is not there: it was compacted away before the view was pinned.</returns>
    public bool TryLocate(ReadOnlySpan<Revision> revisions)
    {
        _places = ListMemory.Rent<RecordPlace>(revisions.Length);
        var finder = new RecordFinder(_view);
        byte[]? buffer = null;
        Bytes = _keys.Pairs.Length;
        foreach (Revision revision in revisions)
        {
            // Once damage is known, a clean error before the first byte is worth a second pass.
            finder.SkipsValues = !_isKeysOnly && Bytes > VerifiedAheadBytes && !_view.Pages.Transaction.HasFoundDamage;
            finder.Prefetch(revisions, _count);
            if (!finder.TryFind(revision, out RecordPlace place))
                return false;
            int pairBytes = _isKeysOnly ? RangeQuery.WithoutValue(_view.RecordAt(place, ref buffer)).EncodedSize : place.Bytes;
            Bytes += WireWriter.BytesFieldSize(field, pairBytes);
            _places[_count++] = place;
        }
        return true;
    }

    /// <summary>Before the records wait for a client: from here on, a commit frees the memory of the view's batches.</summary>
    public void LeaveBatches()
    {
        _waitsForClient = true;
        foreach (ref RecordPlace place in _places.AsSpan(_next, _count - _next))
        {
            if (place.Batch < 0)
                continue;
            (_uncommitted ??= []).Add((RevisionAt(place), place.Batch));
            place = new RecordPlace(IsUncommitted, _uncommitted.Count - 1, place.Bytes);
        }
        _batches = _uncommitted is null ? [] : Array.ConvertAll(_view.Batches, static batch => batch.Lasting);
        Array.ForEach(_batches, static batch => batch.AddReference());
        BackendView withBatches = _view;
        _view = new BackendView(withBatches.Pages, []);
        withBatches.Unpin();
    }

    /// <summary>Writes further pairs until about <paramref name="wantedBytes"/> are written or none is left.</summary>
    /// <returns>True if some are left.</returns>
    public bool WriteNext(IBufferWriter<byte> output, long wantedBytes)
    {
        var writer = new BlockWriter(output);
        byte[]? buffer = null;
        ReadOnlySpan<byte> listed = _keys.Pairs.Span[_writtenKeyBytes..];
        writer.Write(listed[..(int)Math.Min(listed.Length, wantedBytes)]);
        _writtenKeyBytes += (int)writer.BytesWritten;
        while (_next < _count && writer.BytesWritten < wantedBytes)
        {
            if (_next % RecordFinder.PrefetchedRecords == 0 && _writtenBytes == 0)
                PrefetchNext();
            if (_next + 1 < _count && _places[_next + 1] is { Batch: RecordPlace.InPages } following)
                _view.Pages.Transaction.PrefetchInMemory(following.InPage);
            if (_isKeysOnly)
                RangeQuery.WriteWithoutValue(WholeRecordAt(_places[_next], ref buffer), field, ref writer);
            else if (!WritePart(_places[_next], ref buffer, wantedBytes, ref writer))
                break;
            _next++;
        }
        writer.Flush();
        return _next < _count || _writtenKeyBytes < _keys.Pairs.Length;
    }

    /// <summary>Writes all pairs, and begins again with the first.</summary>
    public void Preview(IBufferWriter<byte> output)
    {
        while (WriteNext(output, StoredReply.SmallBytes))
        {
        }
        (_next, _writtenKeyBytes) = (0, 0);
    }

    /// <summary>After <see cref="LeaveBatches"/>: goes on with the same records in a newer view and unpins the old one, so that what was deleted since can be
    /// freed. Only records that a compaction has removed are copied.</summary>
    /// <param name="newer">Pinned; belongs to this object from here on.</param>
    /// <param name="maxCopiedBytes">Of all copies together.</param>
    /// <returns>False if more would have to be copied: it stays in the old view.</returns>
    public bool TryMoveTo(BackendView newer, long maxCopiedBytes)
    {
        bool isThere = newer.Pages == _view.Pages;
        if (isThere || !CanMoveTo(newer, maxCopiedBytes))
        {
            newer.Unpin();
            return isThere;
        }
        var finder = new RecordFinder(newer) { SkipsValues = true };
        byte[]? buffer = null;
        foreach (ref RecordPlace place in _places.AsSpan(_next, _count - _next))
        {
            if (place.Batch == IsKept)
                continue;
            if (!finder.TryFind(RevisionAt(place), out RecordPlace found))
            {
                (_kept ??= []).Add(WholeRecordAt(place, ref buffer).ToArray());
                found = new RecordPlace(IsKept, _kept.Count - 1, place.Bytes);
            }
            place = found;
        }
        Unpin();
        _view = newer;
        LeaveBatches();
        return true;
    }

    public void Dispose()
    {
        ListMemory.Return(_places);
        _places = [];
        Unpin();
    }

    private void Unpin()
    {
        _view.Unpin();
        foreach (LastingRecords batch in _batches)
            batch.Release();
        (_batches, _uncommitted) = ([], null);
    }

    /// <summary>The first records of a long response have left the cache again by the time the last one is located.</summary>
    private void PrefetchNext()
    {
        if (_count <= RecordFinder.PrefetchedRecords || !_view.Pages.Transaction.ExceedsCache)
            return;
        foreach (RecordPlace place in _places.AsSpan(_next, Math.Min(RecordFinder.PrefetchedRecords, _count - _next)))
        {
            if (place.Batch == RecordPlace.InPages)
                _view.Pages.Transaction.Prefetch(place.InPage);
        }
    }

    /// <returns>True if that was the end of the record.</returns>
    private bool WritePart(in RecordPlace place, scoped ref byte[]? buffer, long maxBytes, ref BlockWriter writer)
    {
        int bytes = (int)Math.Min(place.Bytes - _writtenBytes, maxBytes);
        if (_writtenBytes == 0)
            RangeQuery.WriteRecordHead(place.Bytes, field, ref writer);
        writer.Write(PartAt(place, _writtenBytes, bytes, ref buffer, bytes == place.Bytes ? writer.Room : default));
        _writtenBytes = _writtenBytes + bytes < place.Bytes ? _writtenBytes + bytes : 0;
        return _writtenBytes == 0;
    }

    // Before any place is changed, so that damage in either view leaves them all in the old one.
    private bool CanMoveTo(BackendView newer, long maxCopiedBytes)
    {
        try
        {
            return CanCopyMissing(newer, maxCopiedBytes);
        }
        catch (Exception damage) when (damage is Foundation.CorruptException or Protocol.Errors.EtcdException)
        {
            return false;
        }
    }

    private bool CanCopyMissing(BackendView newer, long maxBytes)
    {
        var finder = new RecordFinder(newer) { SkipsValues = true };
        byte[]? buffer = null;
        foreach (RecordPlace place in _places.AsSpan(_next, _count - _next))
        {
            if (place.Batch == IsKept || !finder.TryFind(RevisionAt(place), out _))
                maxBytes -= WholeRecordAt(place, ref buffer).Length;
            if (maxBytes < 0)
                return false;
        }
        return true;
    }

    private ReadOnlySpan<byte> WholeRecordAt(in RecordPlace place, scoped ref byte[]? buffer) => PartAt(place, 0, place.Bytes, ref buffer);

    /// <summary>Reads and verifies a part of a record. Only a small response, which is written at once, relies on the check that was made
    /// when its records were located. While a response waits, its pages may leave the cache and come back damaged.</summary>
    private ReadOnlySpan<byte> PartAt(
        scoped in RecordPlace place, int start, int bytes, scoped ref byte[]? buffer, Span<byte> room = default)
    {
        if (place.Batch == IsKept)
            return _kept![place.Index].AsSpan(start, bytes);
        if (place.Batch >= 0 || (!_waitsForClient && Bytes <= VerifiedAheadBytes))
            return _view.RecordAt(place, ref buffer, room).Slice(start, bytes);
        ReadOnlySpan<byte> part = place.Batch == IsUncommitted
            ? _batches[_uncommitted![place.Index].Batch].Get(RevisionAt(place)).Slice(start, bytes)
            : _view.Pages.PartAt(place.InPage, start, bytes, ref buffer, room);
        // This comes after the check, because the blocks of a record match their checksums again once it is in quarantine.
        if (_view.Pages.Format.EverQuarantined is not null)
            _view.Admit(RevisionAt(place));
        return part;
    }

    private Revision RevisionAt(in RecordPlace place)
    {
        if (place.Batch == IsUncommitted)
            return _uncommitted![place.Index].Revision;
        if (place.Batch != RecordPlace.InPages)
            return _view.Batches[place.Batch].Records[place.Index].Revision;
        ReadOnlySpan<byte> key = _view.Pages.KeyAt(place.InPage);
        _view.Pages.Transaction.Verify(key);
        return RevisionKey.Parse(key, out _);
    }
}
