using System.Buffers;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc;

/// <summary>The key-value pairs of one answer, in its order, where they lie in the store: located and measured first, since a length
/// goes before a message, then written from there piece by piece.</summary>
/// <remarks>Keeps a view pinned until it is disposed. Not thread-safe.</remarks>
/// <param name="view">Pinned; belongs to this object from here on.</param>
/// <param name="field">Number of the field that each pair becomes.</param>
internal sealed class RangeRecords(BackendView view, bool keysOnly, int field) : IDisposable
{
    /// <summary>In a <see cref="RecordPlace"/>: the record is in <see cref="_kept"/>, or in <see cref="_uncommitted"/>.</summary>
    private const int IsKept = -2, IsUncommitted = -3;

    private BackendView _view = view;
    private RecordPlace[] _places = [];
    // Records that the store does not have any more.
    private List<byte[]>? _kept;
    // Records that are not in the view's pages, and their batches.
    private List<(Revision Revision, int Batch)>? _uncommitted;
    private LastingRecords[] _batches = [];
    private int _count;
    private int _next;
    // Of the next record, which a piece has ended in.
    private int _writtenBytes;
    private bool _waitsForClient;

    /// <summary>Encoded size of all pairs.</summary>
    public long Bytes { get; private set; }

    public int Count => _count;

    /// <summary>User key of the last pair; empty if there is none.</summary>
    public ReadOnlySpan<byte> LastKey
    {
        get
        {
            byte[]? buffer = null;
            return _count == 0 ? [] : KeyValueFields.Parse(RecordAt(_places[_count - 1], ref buffer).Whole).Key;
        }
    }

    /// <summary>Finds the records. Called once.</summary>
    /// <returns>False if one is not there: it was compacted away before the view was pinned.</returns>
    public bool TryLocate(ReadOnlySpan<Revision> revisions)
    {
        _places = ListMemory.Rent<RecordPlace>(revisions.Length);
        var finder = new RecordFinder(_view);
        byte[]? buffer = null;
        foreach (Revision revision in revisions)
        {
            finder.Prefetch(revisions, _count);
            if (!finder.TryFind(revision, out RecordPlace place))
                return false;
            int pairBytes = keysOnly ? RangeQuery.WithoutValue(_view.RecordAt(place, ref buffer)).EncodedSize : place.Bytes;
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
        while (_next < _count && writer.BytesWritten < wantedBytes)
        {
            if (_next % RecordFinder.PrefetchedRecords == 0 && _writtenBytes == 0)
                PrefetchNext();
            RecordInParts record = RecordAt(_places[_next], ref buffer);
            if (keysOnly)
                RangeQuery.WriteWithoutValue(record.Whole, field, ref writer);
            else if (!WritePart(record, wantedBytes, ref writer))
                break;
            _next++;
        }
        writer.Flush();
        return _next < _count;
    }

    /// <summary>Writes all pairs, and begins again with the first.</summary>
    public void Preview(IBufferWriter<byte> output)
    {
        while (WriteNext(output, StoredReply.SmallBytes))
        {
        }
        _next = 0;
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
        var finder = new RecordFinder(newer);
        byte[]? buffer = null;
        foreach (ref RecordPlace place in _places.AsSpan(_next, _count - _next))
        {
            if (place.Batch == IsKept)
                continue;
            if (!finder.TryFind(RevisionAt(place), out RecordPlace found))
            {
                (_kept ??= []).Add(RecordAt(place, ref buffer).Whole.ToArray());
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
    private bool WritePart(RecordInParts record, long maxBytes, ref BlockWriter writer)
    {
        if (_writtenBytes == 0)
            RangeQuery.WriteRecordHead(record.Length, field, ref writer);
        int end = _writtenBytes + (int)Math.Min(record.Length - _writtenBytes, maxBytes);
        writer.Write(record[_writtenBytes..end]);
        _writtenBytes = end < record.Length ? end : 0;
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
        var finder = new RecordFinder(newer);
        byte[]? buffer = null;
        foreach (RecordPlace place in _places.AsSpan(_next, _count - _next))
        {
            if (place.Batch == IsKept || !finder.TryFind(RevisionAt(place), out _))
                maxBytes -= RecordAt(place, ref buffer).Whole.Length;
            if (maxBytes < 0)
                return false;
        }
        return true;
    }

    /// <summary>While a response waits, its pages may leave the cache and come back damaged, so its records are checked again.</summary>
    private RecordInParts RecordAt(in RecordPlace place, scoped ref byte[]? buffer)
    {
        if (place.Batch == IsKept)
            return (ReadOnlySpan<byte>)_kept![place.Index];
        if (!_waitsForClient)
            return _view.RecordAt(place, ref buffer);
        if (_view.Pages.Format.EverQuarantined is not null)
            _view.Admit(RevisionAt(place));
        return place.Batch == IsUncommitted
            ? _batches[_uncommitted![place.Index].Batch].Get(RevisionAt(place))
            : _view.Pages.InPartsAt(place.InPage, ref buffer);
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
