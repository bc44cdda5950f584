using System.Runtime.InteropServices;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Memory;
using Etcd.Protocol.Errors;
using Etcd.Store.Mvcc;

namespace Etcd.Store.Watch;

/// <summary>Delivers committed changes to watchers. A slow watcher never delays a write.</summary>
/// <remarks>
/// <code>
/// apply thread ── Publish ──► synced watchers ──► queue of each stream ──► its reader
///                                  │    ▲
///                 queue full       ▼    │  caught up
/// start in the past ─────────► behind ──┴── CatchUpStep reads history
/// </code>
/// One lock guards the state of all watchers; it is held while changes are handed out and for the last few revisions of a catch-up, never while
/// history is read from the database.</remarks>
public sealed class WatchHub : IDisposable
{
    private const int MaxClosedPerStep = 64;

    /// <summary>The number of consecutive reads of damaged history, which take some seconds, after which watchers are cancelled. A repair
    /// usually ends their streams earlier, and clients then resume by themselves.</summary>
    private const int MaxDamagedReads = 50;
    private const long DefaultFragmentBytes = 2 << 20;
    private readonly WatchBudget _budget;
    private readonly Lock _lock = new();
    private readonly WatcherSet _synced = new(tables: 256);
    private readonly WatchersBehind _behind = new();
    private readonly HashSet<WatchStream> _streams = [];
    private long _takenEvents;
    private readonly List<Watcher> _found = [];
    private readonly List<Watcher> _gathering = [];
    private long _revision;
    private int _behindCount;
    private int _damagedReads;

    internal WatchHub(MvccStore store, MvccOptions options)
    {
        Store = store;
        _budget = new WatchBudget(options);
        options.Memory.Follow(MemoryUse.Backlog, () =>
        {
            lock (_lock)
                return _budget.MeasureEvents(_streams);
        });
        _revision = store.CurrentRevision;
    }

    /// <summary>Fires, on any thread, when <see cref="CatchUpStep"/> has something to do. Must not block. Etcd.Server's WatcherWorker sets it.</summary>
    public Action? WorkArrived { get; set; }

    /// <summary>Receives each state change of a watch for the debug log, on any thread and under the hub's lock. It costs nothing if
    /// null.</summary>
    public Action<WatchNews>? News { get; set; }

    /// <summary>Watchers now open, for metrics.</summary>
    public int WatcherCount
    {
        get
        {
            lock (_lock)
                return _streams.Sum(static stream => stream.Watchers.Count);
        }
    }

    /// <summary>Watchers that do not have all events yet. Takes no lock, because raft's tick reads it.</summary>
    public int SlowWatcherCount => Volatile.Read(ref _behindCount);

    /// <summary>Streams now open, for metrics.</summary>
    public int StreamCount
    {
        get
        {
            lock (_lock)
                return _streams.Count;
        }
    }

    /// <summary>Events that were taken out of streams to be sent, for metrics.</summary>
    public long TakenEvents => Interlocked.Read(ref _takenEvents);

    /// <summary>Events that wait in streams, for metrics.</summary>
    public long QueuedEvents
    {
        get
        {
            lock (_lock)
                return _streams.Sum(static stream => stream.Queue.EventCount);
        }
    }

    /// <summary>The number of watches that were listed so that their rights could be checked again.</summary>
    public long ListedRanges { get; private set; }

    internal MvccStore Store { get; }

    internal void CountTaken(int events) => Interlocked.Add(ref _takenEvents, events);

    /// <summary>Opens the stream for one client call. A stream may carry many watches.</summary>
    /// <param name="readable">Called, on any thread and possibly under the hub's lock, when the stream's empty queue got
    /// something to read. Must only wake the reader.</param>
    /// <param name="fragmentBytes">Size above which responses are split for watches that allow it.</param>
    public WatchStream OpenStream(Action readable, long fragmentBytes = DefaultFragmentBytes)
    {
        var stream = new WatchStream(this, new WatchQueue(readable, _budget, fragmentBytes), fragmentBytes);
        lock (_lock)
        {
            _streams.Add(stream);
            _budget.ShareAmong(_streams.Count);
        }
        return stream;
    }

    /// <summary>Reads history for some watchers that miss events, because their start revision is in the past or their queue was full.
    /// The owner calls it when <see cref="WorkArrived"/> fires and again while it returns true; one thread at a time.</summary>
    /// <returns>True if calling again at once makes progress.</returns>
    public bool CatchUpStep()
    {
        List<Watcher> chosen;
        long target;
        lock (_lock)
            (chosen, target) = (_behind.Choose(), _revision);
        if (chosen.Count == 0)
            return false;
        HistoryBatch history = HistoryBatch.Read(Store, chosen, target, _budget.MaxCopiedBytes);
        lock (_lock)
        {
            _damagedReads = history.IsDamaged ? _damagedReads + 1 : 0;
            HandOut(chosen, history);
            // Few revisions were applied during the read above. Read them under the lock, so that no new revision can come in between.
            List<Watcher> almost = chosen.FindAll(watcher => watcher.State == WatcherState.CatchingUp && watcher.NextRevision > target);
            if (almost.Count > 0 && _revision > target && _revision - target <= HistoryBatch.MaxRevisions)
                HandOut(almost, HistoryBatch.Read(Store, almost, _revision, _budget.MaxCopiedBytes));
            foreach (Watcher watcher in chosen)
                Settle(watcher);
            return !history.IsDamaged && _behind.All.Any(static watcher => watcher.Stream.Queue.HasRoomOrWaits());
        }
    }

    /// <summary>Lists the watches of the selected clients, the furthest behind first. If there are too many, it prefers those that
    /// lag.</summary>
    /// <param name="isWanted">Selects the clients. It is called under the hub's lock.</param>
    /// <param name="count">The total number of watches that the selected clients have.</param>
    public IReadOnlyList<WatchReport> Report(Func<WatchClient, bool> isWanted, int most, out int count)
    {
        WatchReport[] reports;
        // Writes wait for this lock, so watchers that are in sync are visited only until there are enough.
        lock (_lock)
        {
            List<WatchStream> streams = [.. _streams.Where(stream => isWanted(stream.Client))];
            count = streams.Sum(static stream => stream.Watchers.Count);
            IEnumerable<Watcher> behind = _behind.All
                .Where(watcher => watcher.State == WatcherState.Behind && isWanted(watcher.Stream.Client));
            reports = [.. behind.Union(streams.SelectMany(static stream => stream.Watchers.Values)).Take(most).Select(watcher => WatchReport.Of(watcher, _revision))];
        }
        return [.. reports.OrderByDescending(static report => report.RevisionsBehind)];
    }

    /// <summary>Ends all streams.</summary>
    public void Dispose()
    {
        WatchStream[] streams;
        lock (_lock)
            streams = [.. _streams];
        foreach (WatchStream stream in streams)
            stream.Dispose();
    }

    // ---- apply thread ----

    /// <summary>Hands changes out; afterwards every synced watcher has everything up to <paramref name="revision"/>.</summary>
    internal void Publish(ChangeLog log, long revision)
    {
        lock (_lock)
        {
            if (log.IsOverflown)
                LeaveBehind(_revision + 1);
            else if (_synced.Count > 0 && log.Changes.Count > 0)
                HandOutChanges(log.Changes);
            _revision = revision;
        }
    }

    /// <summary>Makes every watcher read the events that it missed from history, after a snapshot has replaced the store.</summary>
    internal void Reload(long revision)
    {
        lock (_lock)
        {
            Planted.Bug("WatchersForgottenAtSnapshot", ref _revision, revision);
            LeaveBehind(_revision + 1);
            _revision = revision;
        }
    }

    internal void Wake() => WorkArrived?.Invoke();

    // ---- streams ----

    internal long Create(WatchStream stream, in WatchCreate request)
    {
        byte[] key = request.Key.IsEmpty ? [0] : request.Key.ToArray();
        bool single = request.RangeEnd.IsEmpty;
        byte[]? end = single || KeyRange.IsFromKey(request.RangeEnd.Span) ? null : request.RangeEnd.ToArray();
        lock (_lock)
        {
            if (stream.Closing is not null)
                return -1;
            string? rejection = WhyNot(stream, key, end, request)
                ?? (_budget.TryAddWatch(key, end, request) ? null : EtcdError.TooManyWatches);
            if (rejection is not null)
            {
                RejectLocked(stream, rejection);
                return -1;
            }
            long id = request.WatchId != 0 ? request.WatchId : TakeId(stream);
            var watcher = new Watcher(stream, id, key, end, single, request.Flags, request.StartRevision)
            {
                KnownRevision = request.StartRevision > 0 ? request.StartRevision - 1 : _revision,
                Account = request.Account,
            };
            stream.Watchers.Add(id, watcher);
            stream.Queue.Add(new WatchPiece { Created = true, WatchId = id, HeaderRevision = _revision });
            Tell(WatchChange.Created, watcher);
            Start(watcher);
            return id;
        }
    }

    internal void Refuse(WatchStream stream, string reason)
    {
        lock (_lock)
            RejectLocked(stream, reason);
    }

    internal bool Cancel(WatchStream stream, long id, string? reason)
    {
        lock (_lock)
        {
            if (!stream.Watchers.Remove(id, out Watcher? watcher))
                return false;
            Drop(watcher);
            Tell(WatchChange.Cancelled, watcher);
            stream.Queue.Add(
                new WatchPiece { Canceled = true, IsLast = true, WatchId = id, CancelReason = reason, HeaderRevision = _revision });
            return true;
        }
    }

    internal void RequestProgress(WatchStream stream)
    {
        lock (_lock)
        {
            if (stream.Watchers.Count > 0 && stream.Watchers.Values.All(IsInSync))
                stream.Queue.Add(new WatchPiece { WatchId = WatchPiece.AllWatches, HeaderRevision = _revision });
        }
    }

    internal void NotifyProgress(WatchStream stream)
    {
        lock (_lock)
        {
            foreach (Watcher watcher in stream.Watchers.Values)
            {
                if (watcher.WantsProgress && !watcher.HadEvent && IsInSync(watcher))
                    stream.Queue.Add(new WatchPiece { WatchId = watcher.Id, HeaderRevision = _revision });
                watcher.HadEvent = false;
            }
        }
    }

    internal bool NotifyBeforeEnd(WatchStream stream, bool includesUnasked)
    {
        long compacted = Store.CompactedRevision;
        lock (_lock)
        {
            Watcher[] quiet =
            [
                .. stream.Watchers.Values.Where(watcher =>
                    (includesUnasked || watcher.WantsProgress) && watcher.KnownRevision < compacted && IsInSync(watcher)),
            ];
            foreach (Watcher watcher in quiet)
                stream.Queue.Add(new WatchPiece { WatchId = watcher.Id, HeaderRevision = _revision });
            return quiet.Length > 0;
        }
    }

    internal int CountOf(WatchStream stream)
    {
        lock (_lock)
            return stream.Watchers.Count;
    }

    internal WatchedRange[] RangesOf(WatchStream stream)
    {
        lock (_lock)
        {
            ListedRanges += stream.Watchers.Count;
            return [.. stream.Watchers.Values.Select(static watcher => new WatchedRange(watcher.Id, watcher.Key, watcher.RangeEnd))];
        }
    }

    internal bool CloseStep(WatchStream stream)
    {
        stream.Queue.Close();
        lock (_lock)
        {
            if (stream.Closing is null)
            {
                stream.Closing = new Queue<Watcher>(stream.Watchers.Values);
                stream.Watchers.Clear();
                _streams.Remove(stream);
                _budget.ShareAmong(_streams.Count);
            }
            for (int i = 0; i < MaxClosedPerStep && stream.Closing.TryDequeue(out Watcher? watcher); i++)
            {
                Drop(watcher);
                Tell(WatchChange.Closed, watcher);
            }
            return stream.Closing.Count > 0;
        }
    }

    // ---- under the lock ----

    private void Tell(WatchChange what, Watcher watcher) => News?.Invoke(new WatchNews(what, watcher.Id, watcher.Key, watcher.End, watcher.NextRevision));

    private static string? WhyNot(WatchStream stream, byte[] key, byte[]? end, in WatchCreate request)
    {
        if (request.StartRevision < 0)
            return EtcdError.Compacted.Message;
        if (end is not null && key.AsSpan().SequenceCompareTo(end) >= 0)
            return EtcdError.EmptyWatchRange;
        return request.WatchId != 0 && stream.Watchers.ContainsKey(request.WatchId) ? EtcdError.DuplicateWatchId : null;
    }

    private void RejectLocked(WatchStream stream, string reason) =>
        stream.Queue.Add(
            new WatchPiece { Created = true, Canceled = true, WatchId = -1, CancelReason = reason, HeaderRevision = _revision });

    private static long TakeId(WatchStream stream)
    {
        while (stream.Watchers.ContainsKey(stream.NextId))
            stream.NextId++;
        return stream.NextId++;
    }

    private void Start(Watcher watcher)
    {
        long next = watcher.StartRevision == 0 ? _revision + 1 : watcher.StartRevision;
        Planted.Bug("WatchRepeatsRevision", ref next, next > 2 && next <= _revision ? next - 1 : next);
        Planted.Bug("WatchLosesRevisionCatchingUp", ref next, next == _revision ? next + 1 : next);
        watcher.NextRevision = next;
        if (watcher.NextRevision > _revision)
        {
            watcher.State = WatcherState.Synced;
            _synced.Add(watcher);
            return;
        }
        Tell(WatchChange.StartsInThePast, watcher);
        WaitBehind(watcher);
        Wake();
    }

    private void Drop(Watcher watcher)
    {
        _budget.RemoveWatch(watcher);
        if (watcher.State == WatcherState.Synced)
            _synced.Remove(watcher);
        else if (watcher.State is WatcherState.Behind or WatcherState.CatchingUp)
            _behindCount--;
        watcher.State = WatcherState.Closed; // The watcher may still be in _behind, where Choose skips it.
    }

    private bool IsInSync(Watcher watcher)
    {
        bool isInSync = watcher.State == WatcherState.Synced && watcher.StartRevision <= _revision;
        Planted.Bug("ProgressAheadOfEvents", ref isInSync, wrong: true);
        return isInSync;
    }

    private void WaitBehind(Watcher watcher)
    {
        watcher.State = WatcherState.Behind;
        _behind.Add(watcher);
        _behindCount++;
    }

    private void LeaveBehind(long nextRevision)
    {
        foreach (WatchStream stream in _streams)
        {
            foreach (Watcher watcher in stream.Watchers.Values)
            {
                if (watcher.State == WatcherState.Synced)
                    FallBehind(watcher, nextRevision);
            }
        }
        Wake();
    }

    private void FallBehind(Watcher watcher, long nextRevision)
    {
        _synced.Remove(watcher);
        watcher.WasSynced = true;
        watcher.NextRevision = Math.Max(watcher.NextRevision, nextRevision);
        WaitBehind(watcher);
    }

    private void HandOutChanges(IReadOnlyList<Change> changes)
    {
        using var encoder = new ChangeEncoder(Store, _budget.MaxCopiedBytes);
        for (int first = 0; first < changes.Count;)
        {
            long revision = changes[first].Revision.Main;
            int end = first + 1;
            while (end < changes.Count && changes[end].Revision.Main == revision)
                end++;
            if (end == first + 1)
                HandOutOne(changes[first], encoder);
            else
                HandOutSeveral(changes, first, end, encoder);
            first = end;
        }
        _budget.CountCopies(encoder.Bytes, _streams);
    }

    private void HandOutOne(in Change change, ChangeEncoder encoder)
    {
        FindWatchers(change);
        foreach (Watcher watcher in _found)
        {
            if (change.Revision.Main < watcher.NextRevision || watcher.Filters(change.IsDelete))
                continue;
            Queue(watcher, [encoder.Encode(change, watcher.WantsPrevious)]);
        }
    }

    // All events of one revision belong into one response, so they are gathered per watcher first.
    private void HandOutSeveral(IReadOnlyList<Change> changes, int first, int end, ChangeEncoder encoder)
    {
        _gathering.Clear();
        long listedBytes = 0;
        for (int i = first; i < end; i++)
        {
            Change change = changes[i];
            FindWatchers(change);
            foreach (Watcher watcher in _found)
            {
                if (change.Revision.Main < watcher.NextRevision || watcher.Filters(change.IsDelete))
                    continue;
                if (watcher.Gathered is null)
                    _gathering.Add(watcher);
                encoder.Encode(change, watcher.WantsPrevious, listedBytes += FoundEvent.ListedBytes).AddTo(watcher.Gathered ??= []);
            }
        }
        foreach (Watcher watcher in _gathering)
        {
            Queue(watcher, CollectionsMarshal.AsSpan(watcher.Gathered));
            watcher.Gathered = null;
        }
    }

    private void FindWatchers(in Change change)
    {
        _found.Clear();
        _synced.Find(ChangeEncoder.KeyOf(change.Record.Span), _found);
    }

    private void Queue(Watcher watcher, ReadOnlySpan<FoundEvent> events)
    {
        watcher.HadEvent = true;
        watcher.KnownRevision = events[0].Revision.Main;
        if (watcher.Stream.Queue.TryAdd(watcher, events))
            return;
        FallBehind(watcher, events[0].Revision.Main);
        Tell(WatchChange.QueueFull, watcher);
    }

    private void HandOut(List<Watcher> watchers, HistoryBatch history)
    {
        foreach (Watcher watcher in watchers)
        {
            if (watcher.State != WatcherState.CatchingUp)
                continue;
            bool isCompacted = watcher.NextRevision < history.CompactedRevision;
            Planted.Bug("WatchSkipsCompacted", ref isCompacted, wrong: false);
            if (history.IsDamaged && !isCompacted && _damagedReads < MaxDamagedReads)
                continue;
            if (isCompacted || history.IsDamaged)
            {
                watcher.State = WatcherState.Compacted;
                WatchPiece end = isCompacted
                    ? new WatchPiece { Canceled = true, WatchId = watcher.Id, CompactRevision = history.CompactedRevision }
                    : new WatchPiece { Canceled = true, WatchId = watcher.Id, CancelReason = EtcdError.DatabaseDamaged.Message };
                watcher.Stream.Queue.Add(end);
                continue;
            }
            watcher.NextRevision = history.QueueFor(watcher);
        }
        _budget.CountCopies(history.Bytes, _streams);
    }

    private void Settle(Watcher watcher)
    {
        if (watcher.State == WatcherState.Compacted)
        {
            _behindCount--;
            Tell(WatchChange.Compacted, watcher);
        }
        else if (watcher.State == WatcherState.CatchingUp)
        {
            _behindCount--;
            if (watcher.NextRevision > _revision)
            {
                watcher.State = WatcherState.Synced;
                _synced.Add(watcher);
                Tell(WatchChange.CaughtUp, watcher);
            }
            else
            {
                WaitBehind(watcher);
            }
        }
    }
}
