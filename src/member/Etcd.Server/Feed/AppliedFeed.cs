using System.Collections.Immutable;
using Etcd.Foundation.Threading;
using Etcd.Raft;
using Etcd.Server.Applying;

namespace Etcd.Server.Feed;

/// <summary>The entries that this member has applied and saved, in order, for whoever subscribes
/// (docs/adr/0041-applied-feed-and-leader-jobs.md).
/// Thread-safe.</summary>
/// <remarks>The feed has no queue: a subscription is a position in raft's log in memory, which keeps unread entries within a bound in
/// bytes. The apply loop does not know of it, so no subscriber can slow it.</remarks>
public sealed class AppliedFeed
{
    private readonly AppliedPosition _applied;
    private readonly Action _wakeLoop;
    private ImmutableArray<FeedSubscription> _subscriptions = [];
    private GrowthAlarm? _alarm;
    private volatile bool _isStopped;

    internal AppliedFeed(AppliedPosition applied, Action wakeLoop, IExecutor executor)
    {
        (_applied, _wakeLoop) = (applied, wakeLoop);
        ReadOptions = executor.HasThreads ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None;
    }

    /// <summary>The first index that some subscriber has not read; null without subscribers. Member loop.</summary>
    internal ulong? OldestUnread => _subscriptions.IsEmpty ? null : _subscriptions.Min(static each => (ulong?)each.NextIndex);

    /// <summary>Readers do not continue on the member loop, if there are other threads.</summary>
    internal TaskCreationOptions ReadOptions { get; }

    /// <summary>Keeps the entries from an index on until they are read or the subscription is disposed.</summary>
    /// <param name="firstIndex">At least 1; it need not be applied yet. If it has left memory, the first read reports a gap.</param>
    public FeedSubscription Subscribe(ulong firstIndex)
    {
        ArgumentOutOfRangeException.ThrowIfZero(firstIndex);
        var subscription = new FeedSubscription(this, firstIndex);
        ImmutableInterlocked.Update(ref _subscriptions, all => all.Add(subscription));
        return subscription;
    }

    /// <summary>Calls back once, on the member loop, when the log has reached a size. It replaces the alarm that was set before.</summary>
    /// <param name="appendedBytes">As <see cref="MemoryStorage.AppendedBytes"/>.</param>
    internal void RingAt(long appendedBytes, Action ring) => Volatile.Write(ref _alarm, new GrowthAlarm(appendedBytes, ring));

    /// <summary>Responds to the reads that wait. Member loop.</summary>
    /// <param name="savedIndex">Later entries may be applied, but the storage does not have them yet.</param>
    internal void Serve(MemoryStorage storage, ulong savedIndex)
    {
        foreach (FeedSubscription subscription in _subscriptions)
            subscription.Serve(storage, Math.Min(_applied.Index, savedIndex));
        if (Volatile.Read(ref _alarm) is { } alarm && storage.AppendedBytes >= alarm.AppendedBytes
            && ReferenceEquals(Interlocked.CompareExchange(ref _alarm, null, alarm), alarm))
        {
            alarm.Ring();
        }
    }

    /// <summary>Fails all reads, also later ones.</summary>
    internal void Stop()
    {
        _isStopped = true;
        Interlocked.MemoryBarrier(); // A read that begins now sees the flag, or is seen below.
        foreach (FeedSubscription subscription in _subscriptions)
            subscription.FailRead();
    }

    internal void ReadBegan(FeedSubscription subscription)
    {
        if (_isStopped)
            subscription.FailRead();
        else
            _wakeLoop();
    }

    internal void Remove(FeedSubscription subscription) => ImmutableInterlocked.Update(ref _subscriptions, all => all.Remove(subscription));

    private sealed record GrowthAlarm(long AppendedBytes, Action Ring);
}
