using Etcd.Foundation.FailPoints;

namespace Etcd.Store.Watch;

/// <summary>Responses of one stream that wait to be sent. The hub adds, one reader takes.</summary>
/// <remarks>Bounded for events: when it is full the watcher gets no more events and reads them from history later. Each new revision is a
/// response of its own, as in Go's etcd, because some clients read only the first event of a response.</remarks>
/// <param name="readable">Wakes the call that sends the responses, Etcd.Api's WatchSession.</param>
internal sealed class WatchQueue(Action readable, WatchBudget budget, long fragmentBytes)
{
    /// <summary>A piece with this many bytes does not grow.</summary>
    private static long MaxPieceBytes => Limit.Of(512 << 10, least: 128);

    private readonly Lock _lock = new();
    private readonly Queue<QueuedPiece> _pieces = new();
    private QueuedPiece? _fragmented; // Partly taken already.
    private QueuedPiece? _taken; // Being sent.
    private int _nextEvent;
    private long _bytes;
    private long _headerRevision;
    private int _eventPieces;
    private bool _isClosed;
    // A watcher missed events because this was full: the reader that makes room tells the hub.
    private bool _somebodyWaits;

    private bool IsHalfEmpty => _eventPieces <= budget.MaxPieces / 2 && _bytes <= budget.QueueBytes / 2;

    /// <summary>When its reader last took a piece or had none to take, as <see cref="WatchBudget.Round"/>.</summary>
    public long KeptUpIn { get; private set; }

    /// <summary>Of the events that wait or are being sent, whether other streams share them or not.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
                return _bytes + (_taken?.Bytes ?? 0);
        }
    }

    /// <summary>Too many responses without events wait.</summary>
    public bool IsBacklogged
    {
        get
        {
            lock (_lock)
                return _pieces.Count - _eventPieces > budget.MaxAnswers;
        }
    }

    /// <summary>Events that wait.</summary>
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
    /// <returns>False if it is full.</returns>
    public bool TryAdd(Watcher watcher, ReadOnlySpan<FoundEvent> events)
    {
        QueuedPiece? none = null;
        lock (_lock)
            return TryAddRevision(watcher, events, ref none);
    }

    /// <summary>Queues events of many revisions for one watcher, until it is full.</summary>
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

    /// <summary>The copies of events that wait or are being sent.</summary>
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

    /// <summary>Half of it is free, which is enough to continue with history. If not, the reader tells the hub when it is.</summary>
    public bool HasRoomOrWaits()
    {
        lock (_lock)
        {
            bool hasRoom = IsHalfEmpty;
            _somebodyWaits |= !hasRoom;
            return hasRoom;
        }
    }

    /// <summary>Queues a response without events; never refused.</summary>
    public void Add(in WatchPiece control)
    {
        lock (_lock)
        {
            if (!_isClosed)
                Enqueue(QueuedPiece.Of(control));
        }
    }

    /// <param name="piece">The next response to send.</param>
    /// <param name="madeRoom">The hub should be told that there is room again.</param>
    public bool TryTake(out WatchPiece piece, out bool madeRoom)
    {
        lock (_lock)
        {
            madeRoom = false;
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
            madeRoom = _somebodyWaits && IsHalfEmpty;
            if (madeRoom)
                _somebodyWaits = false;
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

    /// <param name="open">The piece that the events may join, if any. It becomes the piece that has them.</param>
    private bool TryAddRevision(Watcher watcher, ReadOnlySpan<FoundEvent> events, ref QueuedPiece? open)
    {
        if (_isClosed)
            return true; // Nobody will read it, so nobody has to wait.
        long bytes = 0;
        foreach (FoundEvent found in events)
            bytes += found.Encoded?.Length ?? 0;
        bool isStored = events[^1].Encoded is null || bytes > budget.QueueBytes;
        bool joins = !isStored && open is { IsStored: false } && open.Bytes < MaxPieceBytes && _bytes < budget.QueueBytes;
        if (!joins && _eventPieces > 0 && (_eventPieces >= budget.MaxPieces || _bytes >= budget.QueueBytes))
        {
            _somebodyWaits = true;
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
