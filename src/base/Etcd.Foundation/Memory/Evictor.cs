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

    /// <summary>The least that counts as much for a connection that is not paused. A small call holds less while it is served: a block
    /// or two of 16 KB in each direction, and as many again with TLS.</summary>
    private const int MoreThanACallBytes = 128 << 10;

    private const int SecondsBetweenWarnings = 10;

    private readonly Lock _lock = new();
    // Numbered in the order in which they came.
    private readonly Dictionary<MemoryHolder, long> _holders = [];
    private TaskCompletionSource? _change;
    // Calls of Wake that no finished run has served.
    private int _wakes;
    private long _nextWarningAt, _added;

    /// <summary>Seconds since the start.</summary>
    public long Now { get; private set; }

    /// <summary>Completes when the backlog has room again, after evictions, and at the next tick.</summary>
    public Task Change => LazyInitializer.EnsureInitialized(ref _change, static () => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    public void Add(MemoryHolder holder)
    {
        lock (_lock)
            _holders.Add(holder, _added++);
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
        ReportChange();
    }

    /// <summary>After backlog was given back. Not at the very limit, where thousands would wake for each block.</summary>
    public void Released()
    {
        if (Volatile.Read(ref _change) is not null && accountant.Fits(MemoryUse.Backlog, accountant.BytesOf(MemoryUse.Backlog), eighths: 7))
            ReportChange();
    }

    /// <summary>Evicts soon: not here, because the caller may hold its connection's lock, but before the work in the pool takes more.</summary>
    public void Wake()
    {
        if (Interlocked.Increment(ref _wakes) == 1)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: true);
    }

    void IThreadPoolWorkItem.Execute()
    {
        int served = Volatile.Read(ref _wakes);
        Evict();
        if (Interlocked.Add(ref _wakes, -served) > 0)
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void ReportChange() => Interlocked.Exchange(ref _change, null)?.SetResult();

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
        // The backlog may have fallen just below its limit since the wake. Those who wait may then be the only ones who can free more.
        if (chosen.Count > 0 || !accountant.IsOverLimit(MemoryUse.Backlog))
            ReportChange();
    }

    private List<MemoryHolder> Choose()
    {
        lock (_lock)
        {
            long limit = accountant.LimitOf(MemoryUse.Backlog), kept = accountant.BytesOf(MemoryUse.Backlog), now = Now;
            List<(MemoryHolder Holder, long Bytes, long SecondsStill, long Number)> candidates = [];
            foreach ((MemoryHolder holder, long number) in _holders)
            {
                if (holder.IsEvicted)
                    kept -= holder.Bytes;
                else if (holder.Bytes > 0 || holder.KeepsOthersWaiting is not null)
                    candidates.Add((holder, holder.Bytes, now - holder.MovedAt, number));
            }
            // A quarter more than needed, so that the next block does not start this again.
            long wanted = accountant.IsOverLimit(MemoryUse.Backlog) ? limit / 4 * 3 : long.MaxValue;
            List<MemoryHolder> chosen = [];
            // One tick may have passed in an instant, so two are the least that shows a pause. Holders of one small request may be
            // waiting for us, and among those the clients that were there before the crowd are spared longest.
            var inOrder = candidates.OrderBy(static each => each.Holder.IsForMonitoring && each.SecondsStill < 2)
                .ThenByDescending(static each => each.SecondsStill >= 2 && each.Bytes >= LargePartBytes)
                .ThenByDescending(static each => each.Bytes >= MoreThanACallBytes ? each.Bytes : 0)
                .ThenByDescending(static each => each.Number);
            foreach ((MemoryHolder holder, long bytes, long secondsStill, _) in inOrder)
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
