using System.Buffers;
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
    private int _eventBytes, _writtenBytes;

    internal StoredEvents(MvccStore store, Watcher watcher, Revision first, int count) => (_store, _watcher, _nextResponse, _laterEvents) = (store, watcher, first, count);

    /// <summary>Of the present response.</summary>
    public long BytesLeft { get; private set; }

    /// <summary>Writes the next part of the present response's events.</summary>
    /// <returns>Its length.</returns>
    public int WriteNext(IBufferWriter<byte> output, int maxBytes)
    {
        int wanted = (int)Math.Min(maxBytes, BytesLeft);
        using var cursor = new Cursor(_store, _watcher, _nextEvent);
        for (int left = wanted; left > 0;)
        {
            EventParts next = cursor.TakeNext();
            bool hasChanged = _writtenBytes > 0 && (cursor.Revision != _nextEvent || next.Length != _eventBytes);
            // A response that a compaction has made shorter must not be filled up with events of the next one.
            if (hasChanged || cursor.Revision.Sub >= _nextResponse.Sub)
                throw new EtcdException(EtcdError.EventsCompacted);
            _eventBytes = next.Length;
            for (int bytes; (bytes = Math.Min(left, _eventBytes - _writtenBytes)) > 0; left -= bytes, _writtenBytes += bytes)
            {
                Span<byte> room = output.GetSpan();
                bytes = Math.Min(bytes, room.Length);
                next.CopyTo(room[..bytes], _writtenBytes);
                output.Advance(bytes);
            }
            (_nextEvent, _writtenBytes) = _writtenBytes < _eventBytes ? (cursor.Revision, _writtenBytes) : (cursor.Behind, 0);
        }
        BytesLeft -= wanted;
        return wanted;
    }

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

        public readonly Revision Behind => new(_main, Revision.Sub + 1);

        public readonly bool IsDelete => _record.IsTombstone;

        public readonly ReadOnlySpan<byte> Key => ChangeEncoder.KeyOf(_record.Value);

        public EventParts TakeNext()
        {
            while (_record.MoveNext() && Revision.Main == _main)
            {
                if (_watcher.Covers(Key) && !_watcher.Filters(IsDelete))
                    return new EventParts(IsDelete, _record.Value, _main, _watcher.WantsPrevious ? HistoryBatch.Previous(Key, Revision, _index, _records) : default);
            }
            throw new EtcdException(EtcdError.EventsCompacted);
        }

        public readonly void Dispose()
        {
            _index.Unpin();
            _records.Unpin();
        }
    }
}
