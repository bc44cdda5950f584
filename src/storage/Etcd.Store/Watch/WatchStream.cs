using Etcd.Foundation.Sharing;

namespace Etcd.Store.Watch;

/// <summary>All watches of one client call, and the bounded queue of responses to send to it.</summary>
/// <remarks>Create, Cancel and progress may be called from any thread; one reader drains the queue.</remarks>
public sealed class WatchStream : IDisposable
{
    private readonly WatchHub _hub;
    private readonly long _fragmentBytes;
    // The rest of a stored response after a fragment was sent. Only the reader uses it.
    private WatchPiece? _unfinished;

    internal WatchStream(WatchHub hub, WatchQueue queue, long fragmentBytes)
    {
        (_hub, _fragmentBytes) = (hub, fragmentBytes);
        Queue = queue;
    }

    /// <summary>Whether too many responses without events are queued. The queue never rejects those, so the caller should stop reading the
    /// client's requests while this is true.</summary>
    public bool IsBacklogged => Queue.IsBacklogged;

    public int WatchCount => _hub.CountOf(this);

    /// <summary>Identifies the stream's client in <see cref="WatchHub.Report"/>.</summary>
    public WatchClient Client { get; set; } = WatchClient.Member;

    /// <summary>Called under the hub's lock when the stream's unread events took too much memory and were dropped. It must end the client's
    /// call without blocking. A stream without this callback is never cut off.</summary>
    public Action? CutOff { get; set; }

    internal WatchQueue Queue { get; }

    /// <summary>The stream's watchers by id. The hub's lock guards them, and also <see cref="NextId"/> and <see cref="Closing"/>.</summary>
    internal Dictionary<long, Watcher> Watchers { get; } = [];

    internal long NextId { get; set; }

    /// <summary>Watchers that still have to be ended; null while the stream is open.</summary>
    internal Queue<Watcher>? Closing { get; set; }

    /// <summary>Starts a watch. The response (created, or created and canceled with a reason) is queued before any event.</summary>
    /// <returns>The watch id, or -1 if the request was rejected.</returns>
    public long Create(in WatchCreate request) => _hub.Create(this, request);

    /// <summary>Queues the response for a watch that the caller has rejected, as for a lack of permission: created, canceled, id
    /// -1.</summary>
    public void Refuse(string reason) => _hub.Refuse(this, reason);

    /// <summary>Ends a watch and queues the confirmation; an unknown id is ignored.</summary>
    /// <param name="reason">Null if the client asked for it.</param>
    /// <returns>Whether there was such a watch.</returns>
    public bool Cancel(long watchId, string? reason = null) => _hub.Cancel(this, watchId, reason);

    /// <summary>Handles a client's progress request. A response is queued only if every watch of this stream is in sync.</summary>
    public void RequestProgress() => _hub.RequestProgress(this);

    /// <summary>Timer tick: queues an empty response for every watch with progress_notify that is in sync and had no
    /// event since the last tick. Does nothing while the stream is backlogged.</summary>
    public void NotifyProgress()
    {
        if (!IsBacklogged)
            _hub.NotifyProgress(this);
    }

    /// <summary>Queues a progress notification for each watch whose client would otherwise resume at a compacted revision. Other watches
    /// get none, because their clients may not expect a response without events.</summary>
    /// <param name="includesUnasked">Whether watches without progress_notify get one too.</param>
    /// <returns>Whether there was such a watch.</returns>
    public bool NotifyBeforeEnd(bool includesUnasked) => _hub.NotifyBeforeEnd(this, includesUnasked);

    /// <summary>Takes the next response. One that is <see cref="WatchPiece.Stored"/> must go through <see cref="Measure"/>.</summary>
    /// <returns>False if none waits; the callback given to <see cref="WatchHub.OpenStream"/> tells when one does.</returns>
    public bool TryRead(out WatchPiece piece)
    {
        if (_unfinished is { } rest)
        {
            piece = rest;
            return true;
        }
        bool found = Queue.TryTake(out piece, out bool freedSpace);
        if (freedSpace)
            _hub.Wake();
        if (piece.EventCount > 0)
            _hub.CountTaken(piece.EventCount);
        if (piece.Queued is { IsStored: true } stored)
        {
            var events = new StoredEvents(_hub.Store, stored.Watcher!, stored.First, stored.EventCount);
            piece = new WatchPiece(events, stored.EventCount) { HeaderRevision = piece.HeaderRevision };
        }
        return found;
    }

    /// <summary>Finds the size of a stored response, and cuts off its first fragment if the watcher takes fragments.</summary>
    /// <remarks>It reads every event, which can take seconds, so the caller chooses the thread.</remarks>
    /// <exception cref="Protocol.Errors.EtcdException">A compaction has removed the events: the stream must end.</exception>
    public WatchPiece Measure(in WatchPiece stored)
    {
        StoredEvents events = stored.Stored!;
        WatchPiece piece = events.BeginResponse(_fragmentBytes) with { HeaderRevision = stored.HeaderRevision };
        _unfinished = piece.Fragment
            ? new WatchPiece(events, stored.EventCount - piece.EventCount) { HeaderRevision = stored.HeaderRevision }
            : null;
        return piece;
    }

    public WatchedRange[] Ranges() => _hub.RangesOf(this);

    /// <summary>Closes the stream and removes some of its watches. A step is small because it holds the lock that writes need.</summary>
    /// <returns>True if watches are left.</returns>
    public bool CloseStep() => _hub.CloseStep(this);

    /// <summary>Ends all watches.</summary>
    public void Dispose()
    {
        while (CloseStep())
        {
        }
    }
}

/// <param name="RangeEnd">As in <see cref="WatchCreate"/>.</param>
public readonly record struct WatchedRange(long WatchId, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd);

/// <summary>What a client wants to watch (WatchCreateRequest).</summary>
/// <param name="Key">Empty means <c>\0</c>.</param>
/// <param name="RangeEnd">Empty: one key; <c>\0</c>: all keys from <paramref name="Key"/>.</param>
/// <param name="StartRevision">0: from now.</param>
/// <param name="WatchId">0: the server chooses.</param>
public readonly record struct WatchCreate(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte> RangeEnd,
    long StartRevision,
    long WatchId,
    WatchFlags Flags)
{
    /// <summary>Whether the call has already reserved memory for this watch, so that the watch is not rejected for lack of
    /// memory.</summary>
    public bool IsReserved { get; init; }

    /// <summary>The user for whom the watch's memory counts; null for nobody.</summary>
    public SessionAccount? Account { get; init; }
}

[Flags]
public enum WatchFlags
{
    None = 0,
    ProgressNotify = 1,
    NoPut = 2,
    NoDelete = 4,
    PreviousKeyValue = 8,

    /// <summary>Split responses that are larger than the transport's limit.</summary>
    Fragment = 16,
}
