using Etcd.Foundation.FailPoints;

namespace Etcd.Store.Watch;

/// <summary>The queue of responses for one watch stream. The hub adds responses, and one reader takes them.</summary>
/// <remarks>The queue is bounded for events: when it is full, a watcher gets no more events and reads them from history later. Each new
/// revision is a separate response, as in Go's etcd, because some clients read only the first event of a response.</remarks>
/// <param name="readable">Wakes the call that sends the responses, Etcd.Api's WatchSession.</param>
internal sealed class WatchQueue(Action readable, WatchBudget budget, long fragmentBytes)
{
    /// <summary>The size at which a queued response stops accepting further revisions.</summary>
    private static long MaxPieceBytes => Limit.Of(512 << 10, least: 128);

    private readonly Lock _lock = new();
    private readonly Queue<QueuedPiece> _pieces = new();
    private QueuedPiece? _fragmented; // The response whose first fragments the reader has already taken.
    private QueuedPiece? _taken; // The response that is being sent.
    private int _nextEvent;
    private long _bytes;
    private long _headerRevision;
    private int _eventPieces;
    private bool _isClosed;
    // True if a watcher is waiting for space in this queue. The reader notifies the hub once the queue is half empty.
    private bool _hasWaitingWatcher;

    private bool IsHalfEmpty => _eventPieces <= budget.MaxPieces / 2 && _bytes <= budget.QueueBytes / 2;

    /// <summary>The <see cref="WatchBudget.Round"/> in which the reader last took a response or had none to take.</summary>
    public long KeptUpIn { get; private set; }

    /// <summary>The bytes of the events that are queued or being sent, including events that other streams share.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
                return _bytes + (_taken?.Bytes ?? 0);
        }
    }

    /// <summary>Whether too many responses without events are queued.</summary>
    public bool IsBacklogged
    {
        get
        {
            lock (_lock)
                return _pieces.Count - _eventPieces > budget.MaxAnswers;
        }
    }

    /// <summary>The number of queued events.</summary>
    public long EventCount
    {
        get
        {
            lock (_lock)
                return _pieces.Sum(static piece => (long)piece.EventCount) + (_fragmented is { } rest ? rest.EventCount - _nextEvent : 0);
        }
    }

    /// <summary>Revision of the watcher's first event that waits here; null if none does.</summary>
    /// <remarks>It looks only at the front of the queue, because writes wait while a report is made.</remarks>
    public long? OldestRevisionOf(Watcher watcher)
    {
        lock (_lock)
            return _eventPieces == 0 ? null : _pieces.Take(WatchBudget.MinPieces).FirstOrDefault(IsOfWatcher)?.First.Main;

        bool IsOfWatcher(QueuedPiece piece) => piece.Watcher == watcher;
    }

    /// <summary>Queues all events of one revision for one watcher, or none.</summary>
    /// <returns>False if the queue is full.</returns>
    public bool TryAdd(Watcher watcher, ReadOnlySpan<FoundEvent> events)
    {
        QueuedPiece? none = null;
        lock (_lock)
            return TryAddRevision(watcher, events, ref none);
    }

    /// <summary>Queues events of many revisions for one watcher, until the queue is full.</summary>
    /// <param name="joinsRevisions">Whether several revisions may share a response.</param>
    /// <returns>The first revision that did not fit; null if all did.</returns>
    public long? AddHistory(Watcher watcher, ReadOnlySpan<FoundEvent> events, bool joinsRevisions)
    {
        QueuedPiece? open = null;
        lock (_lock)
        {
            for (int end = 0; end < events.Length;)
            {
                (int first, long revision) = (end, events[end].Revision.Main);
                while (end < events.Length && events[end].Revision.Main == revision)
                    end++;
                if (!TryAddRevision(watcher, events[first..end], ref open))
                    return revision;
                open = joinsRevisions ? open : null;
            }
            return null;
        }
    }

    /// <summary>Lists the in-memory copies of the events that are queued or being sent.</summary>
    public List<byte[]> ListCopies()
    {
        List<byte[]> copies = [];
        lock (_lock)
        {
            foreach (QueuedPiece? piece in _pieces.Append(_taken))
            {
                for (int i = 0; piece is { IsStored: false } && i < piece.EventCount; i++)
                    copies.Add(piece.Event(i));
            }
        }
        return copies;
    }

    /// <summary>Whether the queue is half empty, which is enough to add more history. If it is not, the reader notifies the hub once it
    /// is.</summary>
    public bool HasRoomOrWaits()
    {
        lock (_lock)
        {
            bool hasSpace = IsHalfEmpty;
            _hasWaitingWatcher |= !hasSpace;
            return hasSpace;
        }
    }

    /// <summary>Queues a response without events, even if the queue is full.</summary>
    public void Add(in WatchPiece control)
    {
        lock (_lock)
        {
            if (!_isClosed)
                Enqueue(QueuedPiece.Of(control));
        }
    }

    /// <param name="piece">The next response to send.</param>
    /// <param name="freedSpace">Whether the caller must tell the hub that the queue has space again.</param>
    public bool TryTake(out WatchPiece piece, out bool freedSpace)
    {
        lock (_lock)
        {
            freedSpace = false;
            (_taken, KeptUpIn) = (_fragmented, budget.Round);
            if (_fragmented is { } rest)
            {
                piece = TakeFragment(rest);
                return true;
            }
            if (!_pieces.TryDequeue(out QueuedPiece? next))
            {
                piece = default;
                return false;
            }
            if (next.Watcher is not { } watcher)
            {
                piece = next.Control;
                return true;
            }
            _taken = next;
            _bytes -= next.Bytes;
            _eventPieces--;
            _headerRevision = Math.Max(_headerRevision, next.Revision);
            bool fragments = watcher.WantsFragments && !next.IsStored && next.Bytes >= fragmentBytes && next.EventCount > 1;
            _nextEvent = 0;
            piece = fragments ? TakeFragment(next) : new WatchPiece(next, 0, next.EventCount) { HeaderRevision = _headerRevision };
            freedSpace = _hasWaitingWatcher && IsHalfEmpty;
            if (freedSpace)
                _hasWaitingWatcher = false;
            return true;
        }
    }

    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            _pieces.Clear();
            _fragmented = _taken = null;
            _bytes = 0;
        }
    }

    /// <param name="open">The response that the events may be added to, if any. On success it is the response that holds them.</param>
    private bool TryAddRevision(Watcher watcher, ReadOnlySpan<FoundEvent> events, ref QueuedPiece? open)
    {
        if (_isClosed)
            return true; // The events have no reader, so the watcher need not wait for space.
        long bytes = 0;
        foreach (FoundEvent found in events)
            bytes += found.Encoded?.Length ?? 0;
        bool isStored = events[^1].Encoded is null || bytes > budget.QueueBytes;
        bool joins = !isStored && open is { IsStored: false } && open.Bytes < MaxPieceBytes && _bytes < budget.QueueBytes;
        if (!joins && _eventPieces > 0 && (_eventPieces >= budget.MaxPieces || _bytes >= budget.QueueBytes))
        {
            _hasWaitingWatcher = true;
            return false;
        }
        if (!joins)
        {
            open = isStored ? QueuedPiece.Stored(watcher, events) : QueuedPiece.For(watcher);
            _eventPieces++;
        }
        foreach (FoundEvent found in isStored ? [] : events)
            open!.Add(found.Encoded!, found.Revision);
        _bytes += isStored ? open!.Bytes : bytes;
        if (!joins)
            Enqueue(open!);
        return true;
    }

    private WatchPiece TakeFragment(QueuedPiece whole)
    {
        int first = _nextEvent;
        long bytes = 0;
        while (_nextEvent < whole.EventCount && (_nextEvent == first || bytes + whole.Event(_nextEvent).Length < fragmentBytes))
            bytes += whole.Event(_nextEvent++).Length;
        bool more = _nextEvent < whole.EventCount;
        _fragmented = more ? whole : null;
        return new WatchPiece(whole, first, _nextEvent - first) { HeaderRevision = _headerRevision, Fragment = more };
    }

    private void Enqueue(QueuedPiece piece)
    {
        _pieces.Enqueue(piece);
        if (_pieces.Count > 1 || _fragmented is not null)
            return;
        if (_taken is null)
            KeptUpIn = budget.Round;
        readable();
    }
}
