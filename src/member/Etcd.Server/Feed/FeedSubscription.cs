using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Feed;

/// <summary>What one read of the feed returns.</summary>
/// <param name="FirstIndex">Of <paramref name="Entries"/>; without any, of those that the next read returns.</param>
/// <param name="Entries">Consecutive, committed and applied here. Empty only after a gap.</param>
/// <param name="FollowsGap">The entries before <paramref name="FirstIndex"/> are lost to this subscriber: it fell too far behind, or a
/// snapshot replaced the state. The member's state includes them.</param>
public readonly record struct FeedBatch(ulong FirstIndex, IReadOnlyList<Entry> Entries, bool FollowsGap);

/// <summary>One reader's position in the <see cref="AppliedFeed"/>. One read at a time.</summary>
public sealed class FeedSubscription : IDisposable
{
    /// <summary>A single larger entry is a batch of its own.</summary>
    private static ulong MaxBatchBytes => (ulong)Limit.Of(1024 * 1024, least: 256);

    private readonly AppliedFeed _feed;
    private TaskCompletionSource<FeedBatch>? _read;
    private volatile bool _isDisposed;

    internal FeedSubscription(AppliedFeed feed, ulong firstIndex) => (_feed, NextIndex) = (feed, firstIndex);

    /// <summary>Member loop.</summary>
    internal ulong NextIndex { get; private set; }

    /// <summary>Waits for the next entries. A cancelled read loses none.</summary>
    /// <exception cref="EtcdException">The member has stopped, or the subscription was disposed.</exception>
    public async Task<FeedBatch> ReadAsync(CancellationToken cancellationToken)
    {
        var read = new TaskCompletionSource<FeedBatch>(_feed.ReadOptions);
        if (Interlocked.CompareExchange(ref _read, read, null) is not null)
            throw new InvalidOperationException("another read of this subscription is waiting");
        try
        {
            using CancellationTokenRegistration cancellation = cancellationToken.Register(() => read.TrySetCanceled(cancellationToken));
            if (_isDisposed)
                FailRead();
            _feed.ReadBegan(this);
            return await read.Task;
        }
        finally
        {
            Volatile.Write(ref _read, null);
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        _feed.Remove(this);
        FailRead();
    }

    internal void FailRead() => Volatile.Read(ref _read)?.TrySetException(new EtcdException(EtcdError.Stopped));

    internal void Serve(MemoryStorage storage, ulong appliedIndex)
    {
        // A received snapshot is in the storage before it is installed; the gap is reported when the state includes it.
        if (Volatile.Read(ref _read) is not { Task.IsCompleted: false } read || appliedIndex < Math.Max(NextIndex, storage.FirstIndex - 1))
            return;
        ulong first = Math.Max(NextIndex, storage.FirstIndex);
        ReadOnlyMemory<Entry> entries = default;
        if (first <= appliedIndex)
            storage.Entries(first, appliedIndex + 1, MaxBatchBytes, out entries);
        // A copy: the slice would keep all entries of its array from the garbage collector.
        if (read.TrySetResult(new FeedBatch(first, entries.ToArray(), FollowsGap: first > NextIndex)))
            NextIndex = first + (ulong)entries.Length;
    }
}
