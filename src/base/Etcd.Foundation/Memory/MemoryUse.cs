namespace Etcd.Foundation.Memory;

/// <summary>What a member's memory is used for. A use gets what the uses before it leave (docs/internals/memory.md).</summary>
public enum MemoryUse
{
    /// <summary>The index of keys, leases, users and the v2 tree.</summary>
    State,

    /// <summary>Raft's entries on their way to the disk, the peers and the database.</summary>
    Log,

    /// <summary>Connections, open calls, watches and tokens.</summary>
    Sessions,

    /// <summary>Large requests and lists in progress.</summary>
    Work,

    /// <summary>Half-sent requests, and responses and events that clients have not read.</summary>
    Backlog,
}

/// <summary>What joins <see cref="MemoryUse.Sessions"/>. The value is how many eighths of their limit it may fill, so that a flood of
/// one kind leaves room for the next.</summary>
public enum SessionKind
{
    /// <summary>Streams, watches, and calls that wait or come in crowds.</summary>
    Bulk = 6,
    Connection = 7,
    Call = 8,
}
