using Etcd.Store.Mvcc;

namespace Etcd.Store.Watch;

/// <summary>The memory for watches, and for the events that wait; those are shared among all streams in equal parts.</summary>
internal sealed class WatchBudget(MvccOptions options)
{
    /// <summary>With less, clients that keep up would be sent to history by every batch of writes.</summary>
    private const long LeastBytes = 32 << 10;

    /// <summary>A watcher with its places in the tables; a range has a node of the tree besides.</summary>
    private const int WatchBytes = 240, RangeBytes = 96;

    /// <summary>Of all watches. Any thread.</summary>
    public long UsedBytes { get; private set; }

    /// <summary>What one stream's queue may hold. Any thread.</summary>
    public long QueueBytes { get; private set; }

    /// <summary>Under the hub's lock.</summary>
    public void ShareAmong(int streams) => QueueBytes = Math.Min(options.WatchQueueBytes, Math.Max(LeastBytes, options.AllWatchQueuesBytes / Math.Max(streams, 1)));

    /// <summary>Under the hub's lock, as <see cref="RemoveWatch"/>.</summary>
    public bool TryAddWatch(byte[] key, byte[]? end)
    {
        if (BytesOf(key, end) > options.AllWatchesBytes - UsedBytes || options.WatchesClaim is { IsExhausted: true })
            return false;
        UsedBytes += BytesOf(key, end);
        return true;
    }

    public void RemoveWatch(byte[] key, byte[]? end) => UsedBytes -= BytesOf(key, end);

    private static long BytesOf(byte[] key, byte[]? end) => WatchBytes + key.Length + (end is null ? 0 : RangeBytes + end.Length);
}
