namespace Etcd.Store.V2;

/// <summary>Waits for events of the v2 store: for one (long poll) or for many (stream).</summary>
/// <remarks>Thread-safe; a data structure without thread or clock. A reader with 100 unread events loses the watch:
/// it still gets what is queued, then the end.</remarks>
public sealed class V2Watcher
{
    /// <summary>Events that wait for a slow reader before the watch is given up.</summary>
    public const int QueueCapacity = 100;

    private readonly Lock _lock;
    private readonly V2UnreadEvents _all;
    private readonly Queue<V2Event> _queue = new();
    private readonly Action _readable;
    private readonly bool _recursive;
    private readonly ulong _sinceIndex;
    private bool _finished;

    internal V2Watcher(Lock storeLock, V2UnreadEvents all, string path, bool recursive, bool stream, ulong sinceIndex, ulong startIndex, Action readable)
    {
        _lock = storeLock;
        _all = all;
        Path = path;
        _recursive = recursive;
        IsStream = stream;
        _sinceIndex = sinceIndex;
        StartIndex = startIndex;
        _readable = readable;
    }

    /// <summary>Index of the store when the watch began (header X-Etcd-Index).</summary>
    public ulong StartIndex { get; }

    /// <summary>Nothing will follow what <see cref="TryRead"/> still has.</summary>
    public bool IsFinished
    {
        get
        {
            lock (_lock)
                return _finished && _queue.Count == 0;
        }
    }

    /// <summary>Of the JSON of the event that <see cref="TryRead"/> has next, about; 0 if there is none.</summary>
    public long NextBytes
    {
        get
        {
            V2Event? next;
            lock (_lock)
                _queue.TryPeek(out next);
            return next is null ? 0 : V2Sizes.OfAnswer(next);
        }
    }

    internal IEnumerable<V2Event> Unread => _queue;

    internal string Path { get; }

    internal bool IsStream { get; }

    /// <summary>Place in the hub's list; null if not there (any more).</summary>
    internal LinkedListNode<V2Watcher>? Place { get; set; }

    internal V2WatcherHub? Hub { get; set; }

    public bool TryRead([System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out V2Event? next)
    {
        lock (_lock)
            return _queue.TryDequeue(out next);
    }

    /// <summary>Ends the watch, and must follow every one; what is queued may still be read.</summary>
    public void Remove()
    {
        lock (_lock)
        {
            Finish();
            Hub?.Remove(this);
            _all.Watchers.Remove(this);
        }
    }

    /// <summary>Ends the watch without its unread events.</summary>
    internal void GiveUp()
    {
        _queue.Clear();
        Finish();
        Hub?.Remove(this);
    }

    /// <summary>Queues an event if the watch wants it.</summary>
    /// <param name="isOwnPath">The event happened at the watched path itself.</param>
    /// <param name="removed">A node at the watched path goes away because of an ancestor.</param>
    /// <returns>False if the watch does not want the event.</returns>
    internal bool Notify(V2Event happened, bool isOwnPath, bool removed)
    {
        if (!(_recursive || isOwnPath || removed) || happened.Index < _sinceIndex)
            return false;
        if (_queue.Count < QueueCapacity)
        {
            Deliver(happened);
        }
        else
        {
            Finish();
            Hub?.Remove(this);
        }
        return true;
    }

    internal void Deliver(V2Event happened)
    {
        _queue.Enqueue(happened);
        _finished |= !IsStream;
        _readable();
    }

    /// <summary>Continues in the state of a snapshot, from the first index that the old state did not have. Ends if the history there
    /// begins later.</summary>
    internal void Resume(V2StoreState state, ulong fromIndex)
    {
        ulong next = Math.Max(fromIndex, _sinceIndex);
        while (!_finished)
        {
            if (!state.History.TryFind(Path, _recursive, next, out V2Event? missed) || _queue.Count == QueueCapacity)
            {
                Finish();
                return;
            }
            if (missed is null)
            {
                state.Watchers.Add(this);
                return;
            }
            Deliver(missed);
            next = missed.Index + 1;
        }
    }

    private void Finish()
    {
        _finished = true;
        _readable();
    }
}
