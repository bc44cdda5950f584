using Etcd.Foundation.Logging;

namespace Etcd.Foundation.Memory;

/// <summary>Takes memory back from slow clients when others need it. Thread-safe.</summary>
/// <remarks>Waiting cannot do it: thousands of connections that each hold half a request would wait for each other for ever.</remarks>
internal sealed class Evictor(MemoryAccountant accountant, Logger log) : IThreadPoolWorkItem
{
    /// <summary>A holder on which nothing has moved for longer has stalled.</summary>
    private const int PatienceSeconds = 5;

    /// <summary>A stalled connection with less holds no large part of a response, and may be idle.</summary>
    private const int LargePartBytes = 32 << 10;

    private const int SecondsBetweenWarnings = 10;

    private readonly Lock _lock = new();
    private readonly HashSet<MemoryHolder> _holders = [];
    private bool _isAwake;
    private long _nextWarningAt;

    /// <summary>Seconds since the start.</summary>
    public long Now { get; private set; }

    public void Add(MemoryHolder holder)
    {
        lock (_lock)
            _holders.Add(holder);
    }

    public void Remove(MemoryHolder holder)
    {
        lock (_lock)
            _holders.Remove(holder);
    }

    public void Tick()
    {
        Now++;
        if (!accountant.HasBacklogRoom || accountant.SmallQueue.Count + accountant.LargeQueue.Count > 0)
            Evict();
    }

    /// <summary>Evicts soon: not here, because the caller may hold its connection's lock, but before the work in the pool takes more.</summary>
    public void Wake()
    {
        if (!Interlocked.Exchange(ref _isAwake, true))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
    }

    void IThreadPoolWorkItem.Execute()
    {
        Evict();
        Volatile.Write(ref _isAwake, false);
    }

    private void Evict()
    {
        List<MemoryHolder> chosen = Choose();
        if (chosen.Count > 0 && Now >= _nextWarningAt)
        {
            _nextWarningAt = Now + SecondsBetweenWarnings;
            log.Warn(
                "unfinished requests and unread responses take memory that others need; cut off the slowest clients",
                ("clients", chosen.Count), ("cure", MemoryAccountant.Fix));
        }
        foreach (MemoryHolder holder in chosen)
        {
            accountant.CountRejection(holder.KeepsOthersWaiting is null ? MemoryUse.Backlog : MemoryUse.Work);
            holder.Evict();
        }
    }

    private List<MemoryHolder> Choose()
    {
        lock (_lock)
        {
            long limit = accountant.LimitOf(MemoryUse.Backlog), kept = accountant.BytesOf(MemoryUse.Backlog), now = Now;
            List<(MemoryHolder Holder, long Bytes, long SecondsStill)> candidates = [];
            foreach (MemoryHolder holder in _holders)
            {
                if (holder.IsEvicted)
                    kept -= holder.Bytes;
                else if (holder.Bytes > 0 || holder.KeepsOthersWaiting is not null)
                    candidates.Add((holder, holder.Bytes, now - holder.MovedAt));
            }
            // An eighth more than needed, so that the next block does not start this again.
            long wanted = accountant.IsOverLimit(MemoryUse.Backlog) ? limit / 8 * 7 : long.MaxValue;
            List<MemoryHolder> chosen = [];
            // Clients with one small request come last. One tick may have passed in an instant, so two are the least that shows a pause.
            foreach ((MemoryHolder holder, long bytes, long secondsStill) in candidates.OrderBy(static each => each.Bytes < LargePartBytes)
                .ThenBy(static each => each.SecondsStill < 2).ThenByDescending(static each => each.Bytes))
            {
                bool isInTheWay = holder.KeepsOthersWaiting?.Invoke() ?? (bytes >= LargePartBytes && kept > limit / 2);
                if (!(isInTheWay && secondsStill > PatienceSeconds) && !(bytes > 0 && kept > wanted))
                    continue;
                holder.IsEvicted = true;
                kept -= bytes;
                chosen.Add(holder);
            }
            return chosen;
        }
    }
}
