namespace Etcd.Store.Watch;

/// <summary>What happened to a watch, for who hunts a fault.</summary>
/// <param name="NextRevision">The first one that it has not got yet.</param>
public readonly record struct WatchNews(WatchChange What, long WatchId, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd, long NextRevision);

public enum WatchChange
{
    Created,

    /// <summary>It begins in the past, so history is read for it.</summary>
    StartsInThePast,

    /// <summary>Its client does not read fast enough. The events that it misses are read from history once there is room.</summary>
    QueueFull,

    /// <summary>It has all events and gets new ones as they come.</summary>
    CaughtUp,

    /// <summary>What it has to read next was compacted away.</summary>
    Compacted,

    Cancelled,

    /// <summary>The client's call has ended.</summary>
    Closed,
}
