using Etcd.Foundation.Memory;

namespace Etcd.Store.V2;

/// <summary>Bounds the events that have left the history and stay in memory for slow watchers alone. Guarded by the store's lock.</summary>
internal sealed class V2UnreadEvents(MemoryAccountant memory)
{
    private long _bytesInRound, _keptBytes;

    /// <summary>Also those that have finished, and whose reader is not done.</summary>
    public HashSet<V2Watcher> Watchers { get; } = [];

    /// <summary>As of the last count. Any thread.</summary>
    public long Bytes => Watchers.Count == 0 ? 0 : _keptBytes;

    private long MaxBytes => memory.LimitOf(MemoryUse.Backlog) / 8;

    /// <summary>After each change. From time to time, the watchers that are furthest behind lose their events and end.</summary>
    public void Count(V2Event happened, ulong historyStart)
    {
        if (Watchers.Count == 0 || (_bytesInRound += V2Sizes.Of(happened).MemoryBytes) <= MaxBytes)
            return;
        _bytesInRound = 0;
        var kept = new HashSet<V2Event>(ReferenceEqualityComparer.Instance);
        long bytes = 0;
        foreach (V2Watcher watcher in Watchers.Where(watcher => watcher.Unread.FirstOrDefault()?.Index < historyStart).OrderByDescending(static watcher => watcher.Unread.First().Index))
        {
            bytes += watcher.Unread.Where(unread => unread.Index < historyStart && kept.Add(unread))
                .Sum(static unread => V2Sizes.Of(unread).MemoryBytes);
            if (bytes > MaxBytes)
                watcher.GiveUp();
        }
        _keptBytes = Math.Min(bytes, MaxBytes);
    }
}
