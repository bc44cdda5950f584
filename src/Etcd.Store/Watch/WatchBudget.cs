using Etcd.Store.Mvcc;

namespace Etcd.Store.Watch;

/// <summary>Shares the memory for events that wait among all streams, in equal parts.</summary>
internal sealed class WatchBudget(MvccOptions options)
{
    /// <summary>With less, clients that keep up would be sent to history by every batch of writes.</summary>
    private const long LeastBytes = 32 << 10;

    /// <summary>What one stream's queue may hold. Any thread.</summary>
    public long QueueBytes { get; private set; }

    /// <summary>Under the hub's lock.</summary>
    public void ShareAmong(int streams) => QueueBytes = Math.Min(options.WatchQueueBytes, Math.Max(LeastBytes, options.AllWatchQueuesBytes / Math.Max(streams, 1)));
}
