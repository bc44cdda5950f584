using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Memory;

namespace Etcd.Store.Mvcc;

/// <summary>Options of a <see cref="MvccStore"/>.</summary>
public sealed record MvccOptions
{
    public const int DefaultBatchLimit = 1000;

    /// <summary>Records looked at per compaction batch (<c>--compaction-batch-limit</c>). With the default, batches grow with the rate of puts.</summary>
    public int CompactionBatchLimit { get; init; } = DefaultBatchLimit;

    /// <summary>Bytes of events that wait in one watch stream before its watchers fall behind. A slow client costs about this much
    /// memory.</summary>
    public long WatchQueueBytes { get; init; } = Limit.Of(8 << 20, least: 256);

    /// <summary>Limits watches, and the events of all streams together.</summary>
    public MemoryAccountant Memory { get; init; } = new();
}
