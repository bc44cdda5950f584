using Etcd.Foundation.Logging;

namespace Etcd.Http.Blocks;

/// <summary>Bounds what the connections of a server hold together, by cutting off those that hold most. Thread-safe.</summary>
/// <remarks>Waiting cannot do it: thousands of connections that each hold half a request would wait for each other for ever.</remarks>
internal sealed class BufferBudget(long maxBytes, Logger logger) : IThreadPoolWorkItem
{
    /// <summary>Connections on which nothing has moved for this long go first.</summary>
    private const long StalledMilliseconds = 1000;

    private const long MillisecondsBetweenWarnings = 10_000;

    private readonly Lock _lock = new();
    // How to cut each one off.
    private readonly Dictionary<ConnectionMemory, Action> _connections = [];
    private long _bytes;
    private bool _isMakingRoom;
    private long _nextWarningAt;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <param name="cutOff">Called at most once, without a lock, perhaps after the connection has ended.</param>
    public void Join(ConnectionMemory connection, Action cutOff)
    {
        lock (_lock)
            _connections.Add(connection, cutOff);
    }

    public void Remove(ConnectionMemory connection, long heldBytes)
    {
        lock (_lock)
            _connections.Remove(connection);
        Add(-heldBytes);
    }

    public void Add(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        if (bytes > 0)
            CheckExceeded();
    }

    /// <summary>Also begins to make room.</summary>
    public bool CheckExceeded()
    {
        if (Bytes <= maxBytes)
            return false;
        // Not here, because the caller may hold its connection's lock; but before the work that waits in the pool takes more.
        if (!Interlocked.Exchange(ref _isMakingRoom, true))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
        return true;
    }

    void IThreadPoolWorkItem.Execute()
    {
        List<Action> chosen = Choose();
        if (chosen.Count > 0 && Environment.TickCount64 >= _nextWarningAt)
        {
            _nextWarningAt = Environment.TickCount64 + MillisecondsBetweenWarnings;
            logger.Warn(
                "unfinished requests and unread answers take too much memory; closed the connections that hold most",
                ("connections", chosen.Count), ("limit-bytes", maxBytes), ("cure", ConnectionLimit.MoreMemory));
        }
        chosen.ForEach(static cutOff => cutOff());
        Volatile.Write(ref _isMakingRoom, false);
    }

    private List<Action> Choose()
    {
        List<Action> chosen = [];
        lock (_lock)
        {
            long kept = _connections.Sum(static each => each.Key.IsCutOff ? 0 : each.Key.Bytes), stalledAt = Environment.TickCount64 - StalledMilliseconds;
            // An eighth more than needed, so that the next block does not start this again.
            long wanted = maxBytes / 8 * 7;
            if (kept <= wanted)
                return chosen;
            var holders = _connections.Where(static each => !each.Key.IsCutOff && each.Key.Bytes > 0)
                .OrderBy(each => each.Key.ChangedAt > stalledAt).ThenByDescending(static each => each.Key.Bytes).ToList();
            for (int i = 0; i < holders.Count && kept > wanted; i++)
            {
                kept -= holders[i].Key.Bytes;
                chosen.Add(holders[i].Value);
                holders[i].Key.IsCutOff = true;
            }
        }
        return chosen;
    }
}
