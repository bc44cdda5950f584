using Etcd.Protocol.Raft;

namespace Etcd.Raft;

/// <summary>Entries that have left <see cref="IRaftStorage"/> and can still be read, slowly. A leader sends them instead of a snapshot.
/// Called only on the thread that drives the node.</summary>
public interface ICompactedLog
{
    /// <summary>Payload of such entries on its way to one follower.</summary>
    ulong MaxInflightBytes { get; }

    /// <returns>Null if the entry is gone.</returns>
    ulong? TermOf(ulong index);

    /// <summary>One message's worth of entries from <paramref name="from"/> on, at least one. Never waits.</summary>
    /// <param name="follower">The member that needs them.</param>
    /// <param name="entries">Memory that never changes; empty after a refusal.</param>
    /// <returns><see cref="RaftError.Compacted"/> if the follower is to get a snapshot. <see cref="RaftError.Unavailable"/> while they are
    /// being read: call <see cref="RaftNode.ReportEntriesRead"/> afterwards. Null if all is well.</returns>
    RaftError? Entries(ulong follower, ulong from, out ReadOnlyMemory<Entry> entries);
}
