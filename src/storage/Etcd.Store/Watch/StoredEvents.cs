using System.Buffers;
using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Watch;

/// <summary>One watcher's events of one revision, read from the database as its client takes them (docs/adr/0030). For the stream's reader alone.</summary>
/// <remarks>Nothing stays pinned between two calls. Each of them throws <see cref="EtcdException"/> if a compaction has removed what it needs.</remarks>
public sealed class StoredEvents
{
    private readonly MvccStore _store;
    private readonly Watcher _watcher;
    private Revision _nextResponse, _nextEvent;
    private int _laterEvents;
    // Of the event that is being written.
    private int _writtenBytes;
    private bool _isDelete;
    private Revision? _previous;

    internal StoredEvents(MvccStore store, Watcher watcher, Revision first, int count) => (_store, _watcher, _nextResponse, _laterEvents) = (store, watcher, first, count);

    /// <summary>Of the present response.</summary>
    public long BytesLeft
    {
        get
        {
            Invariant.Holds(field >= 0, "a stored response is measured before it is read");
            return field;
        }
        private set;
    } = -1;

    /// <summary>Writes the next part of the present response's events.</summary>
    /// <returns>Its length.</returns>
    public int WriteNext(IBufferWriter<byte> output, int maxBytes)
    {
        int wanted = (int)Math.Min(maxBytes, BytesLeft);
        using var cursor = new Cursor(_store, _watcher, _writtenBytes > 0 ? After(_nextEvent) : _nextEvent);
        int left = wanted;
        if (_writtenBytes > 0)
            left -= Write(cursor.TakeAgain(_nextEvent, _isDelete, _previous), output, left);
        while (left > 0)
        {
            EventParts next = cursor.TakeNext();
            // A response that a compaction has made shorter must not be filled up with events of the next one.
            if (cursor.Revision.Sub >= _nextResponse.Sub)
                throw new EtcdException(EtcdError.EventsCompacted);
            (_nextEvent, _isDelete, _previous) = (cursor.Revision, cursor.IsDelete, cursor.Previous);
            left -= Write(next, output, left);
        }
        BytesLeft -= wanted;
        return wanted;
    }

    /// <summary>Writes the rest of the present response's events, and leaves them to be written again.</summary>
    public void Preview(IBufferWriter<byte> output) => ((StoredEvents)MemberwiseClone()).WriteNext(output, int.MaxValue);

    /// <summary>Instead of <see cref="WriteNext"/>, for a reader that needs no values: once for each event.</summary>
    public (bool IsDelete, byte[] Key, long Revision) ReadKey()
    {
        using var cursor = new Cursor(_store, _watcher, _nextEvent);
        cursor.TakeNext();
        _nextEvent = cursor.Behind;
        return (cursor.IsDelete, cursor.Key.ToArray(), cursor.Revision.Main);
    }

    /// <summary>Goes on to the next response, whatever has been written of the last one.</summary>
    /// <param name="fragmentBytes">Size above which responses are split, if the watcher allows that.</param>
    internal WatchPiece BeginResponse(long fragmentBytes)
    {
        using var cursor = new Cursor(_store, _watcher, _nextResponse);
        (_nextEvent, _writtenBytes, BytesLeft) = (_nextResponse, 0, 0);
        int count = 0;
        for (; count < _laterEvents; count++)
        {
            int bytes = cursor.TakeNext().Length;
            if (count > 0 && _watcher.WantsFragments && BytesLeft + bytes >= fragmentBytes)
                break;
            BytesLeft += bytes;
            _nextResponse = cursor.Behind;
        }
        _laterEvents -= count;
        return new WatchPiece(this, count) { WatchId = _watcher.Id, Fragment = _laterEvents > 0 };
    }

    private static Revision After(Revision change) => new(change.Main, change.Sub + 1);

    /// <summary>Writes the next part of the event at <see cref="_nextEvent"/>.</summary>
    /// <returns>Its length.</returns>
    private int Write(scoped in EventParts change, IBufferWriter<byte> output, int maxBytes)
    {
        int wanted = Math.Min(maxBytes, change.Length - _writtenBytes);
        for (int left = wanted, bytes; left > 0; left -= bytes, _writtenBytes += bytes)
        {
            Span<byte> room = output.GetSpan();
            bytes = Math.Min(left, room.Length);
            change.CopyTo(room[..bytes], _writtenBytes);
            output.Advance(bytes);
        }
        if (_writtenBytes == change.Length)
            (_nextEvent, _writtenBytes) = (After(_nextEvent), 0);
        return wanted;
    }

    /// <summary>The watcher's events from a record to the end of its main revision.</summary>
    private ref struct Cursor
    {
        private readonly Watcher _watcher;
        private readonly long _main;
        private readonly IndexSnapshot _index;
        private readonly BackendView _records;
        private RecordCursor _record;

        public Cursor(MvccStore store, Watcher watcher, Revision from)
        {
            (_watcher, _main, _index, _records) = (watcher, from.Main, store.PinIndex(), store.PinRecords());
            _record = _records.Scan(from);
        }

        public readonly Revision Revision => _record.Revision;

        public readonly Revision Behind => After(Revision);

        /// <summary>Of the pair that the last event has replaced; null if the event does not carry one.</summary>
        public Revision? Previous { get; private set; }

        public readonly bool IsDelete => _record.IsTombstone;

        public readonly ReadOnlySpan<byte> Key => ChangeEncoder.KeyOf(_record.Value);

        public EventParts TakeNext()
        {
            while (_record.MoveNext() && Revision.Main == _main)
            {
                if (!_watcher.Covers(Key) || _watcher.Filters(IsDelete))
                    continue;
                Revision replaced = default;
                ReadOnlySpan<byte> previous =
                    _watcher.WantsPrevious ? HistoryBatch.Previous(Key, _record.Value, Revision, _index, _records, out replaced) : default;
                Previous = previous.IsEmpty ? null : replaced;
                return new EventParts(IsDelete, _record.Value, _main, previous);
            }
            throw new EtcdException(EtcdError.EventsCompacted);
        }

        /// <summary>An event that was begun in an earlier call. The cursor stays where it is: a move verifies whole pages.</summary>
        public readonly EventParts TakeAgain(Revision change, bool isDelete, Revision? replaced)
        {
            RecordInParts previous = default;
            return _records.TryGetInParts(change, isDelete, out RecordInParts record)
                && (replaced is null || _records.TryGetInParts(replaced.Value, isTombstone: false, out previous))
                ? new EventParts(isDelete, record, _main, previous)
                : throw new EtcdException(EtcdError.EventsCompacted);
        }

        public readonly void Dispose()
        {
            _index.Unpin();
            _records.Unpin();
        }
    }
}
