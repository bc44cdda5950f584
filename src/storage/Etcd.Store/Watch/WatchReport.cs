namespace Etcd.Store.Watch;

/// <summary>One watch, as it is shown to an operator.</summary>
/// <param name="RangeEnd">As in <see cref="WatchCreate"/>.</param>
/// <param name="RevisionsBehind">From the oldest revision that waits to be sent up to the store's; 0 if none waits.</param>
public readonly record struct WatchReport(WatchClient Client, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd, long RevisionsBehind, bool IsCompacted)
{
    /// <summary>Under the hub's lock.</summary>
    internal static WatchReport Of(Watcher watcher, long revision)
    {
        long next = watcher.Stream.Queue.OldestRevisionOf(watcher) ?? (watcher.State == WatcherState.Synced ? revision + 1 : watcher.NextRevision);
        return new WatchReport(
            watcher.Stream.Client, watcher.Key, watcher.RangeEnd, Math.Max(0, revision + 1 - next), watcher.State == WatcherState.Compacted);
    }
}

/// <summary>Who has opened a stream. What is not known is empty.</summary>
/// <param name="Program">Its <c>user-agent</c>.</param>
public sealed record WatchClient(string Address, string User, string Program)
{
    /// <summary>The member itself, which watches for callers that wait for a lock or an election.</summary>
    public static WatchClient Member { get; } = new("", "", "this member, for a lock or an election");
}
