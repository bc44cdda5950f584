using Etcd.Archive.Format;
using Etcd.Protocol.Raft;

namespace Etcd.Archive.Recovery;

/// <summary>Follows a <see cref="Replay"/>, on its thread.</summary>
public interface IReplayListener
{
    /// <summary>The base is open, and no entry is applied yet.</summary>
    void Began(ReplayedState state, CancellationToken cancellationToken);

    /// <param name="mark">That of the entry's segment, which may be older than the entry.</param>
    void Applied(ReplayedState state, in Entry entry, Mark mark);
}
