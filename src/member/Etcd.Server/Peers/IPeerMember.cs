using Etcd.Protocol.Raft;
using Etcd.Server.Snapshots;

namespace Etcd.Server.Peers;

/// <summary>What the network asks of a member, and tells it. Thread-safe; nothing here blocks, except saving a database.</summary>
public interface IPeerMember
{
    ulong MemberId { get; }

    ulong ClusterId { get; }

    /// <summary>Addresses sent to others in <c>X-PeerURLs</c>.</summary>
    IReadOnlyList<string> PeerUrls { get; }

    /// <summary>Bytes of entries in each queue to another member; may change. Ours; etcd counts messages alone.</summary>
    long MaxQueueBytes { get; }

    /// <summary>Whether this id belonged to a removed member: it can never be used again.</summary>
    bool IsRemoved(ulong memberId);

    /// <summary>Whether a queued message must not be sent any more: a proposal of a past term, which this member may have made again.
    /// Its receiver could be Go's etcd after a restart, which would take it.</summary>
    bool IsOutdated(Message message) => false;

    /// <summary>Gives a raft message of another member to the loop.</summary>
    /// <returns>Why it was refused, if it was; a full queue drops silently, as the network would.</returns>
    MessageRefusal? Receive(Message message);

    /// <summary>Writes the database of a snapshot into <c>member/snap/&lt;index&gt;.snap.db</c>, durably, under a temporary name until
    /// it is whole.</summary>
    /// <returns>Bytes written.</returns>
    /// <exception cref="IOException">The disk refused, or the stream ended with an error; nothing is left behind.</exception>
    Task<long> SaveSnapshotDatabaseAsync(ulong index, Stream database, CancellationToken cancellationToken);

    /// <summary>The same for a database that arrives in parts. It is durable when the last one returns. A part may be repeated.</summary>
    /// <param name="part">An encoded <see cref="SnapshotPart"/>.</param>
    /// <returns>Its head; null if the parts before it are not here, so that the sender must begin again.</returns>
    /// <exception cref="IOException">The part is damaged, or the disk refused.</exception>
    Task<SnapshotPart?> SaveSnapshotPartAsync(ReadOnlyMemory<byte> part, CancellationToken cancellationToken);

    /// <summary>Whether the database of that snapshot was saved, so that its message may be received.</summary>
    bool HasSnapshotDatabase(ulong index);

    /// <summary>A message to this member was lost; raft goes back to probing it.</summary>
    void ReportUnreachable(ulong memberId);

    /// <summary>This member was connected, and now nothing listens at its address: its process has ended.</summary>
    void ReportEnded(ulong memberId);

    /// <summary>A snapshot arrived (or did not).</summary>
    void ReportSnapshot(ulong memberId, bool succeeded);

    /// <summary>Another member says that this one was removed from the cluster: it stops.</summary>
    void RemovedFromCluster(string saidBy);
}

/// <summary>Why a member does not take a raft message.</summary>
public enum MessageRefusal
{
    /// <summary>The sender was removed from the cluster.</summary>
    SenderRemoved,

    /// <summary>The message names another receiver.</summary>
    NotForMe,

    /// <summary>A local message, or an id that no member has; never from an honest peer.</summary>
    Illegal,

    /// <summary>The member is stopping.</summary>
    Stopped,
}
