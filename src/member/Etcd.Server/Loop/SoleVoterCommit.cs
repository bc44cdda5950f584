using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Lets a sole voter save its commit index together with the entries, as etcd 3.4 and 3.5 do. Member loop.</summary>
/// <remarks>Go's <c>--force-new-cluster</c> drops the entries after the saved commit index, and raft raises that index only after the
/// sync. Raising it early is safe: voters are added one at a time, so the next leader needs this member's vote, and so its
/// entries.</remarks>
internal sealed class SoleVoterCommit(RaftNode raft, RaftView view)
{
    private ulong _commitIndex;

    /// <summary>Raises the commit index of a StorageAppend message where that is safe, and never lets it fall again.</summary>
    public Message Raise(Message append)
    {
        bool isSoleVoter = view.IsSoleVoter;
        Planted.Bug("StaleReadAfterStart", ref isSoleVoter, wrong: false); // It shows on a log whose commit index lags, as that of 3.6.
        if (isSoleVoter && append.Entries.Count > 0 && raft.BasicStatus() is { SoftState.Role: RaftRole.Leader } status)
        {
            _commitIndex = append.Entries[^1].Index;
            return append with { Term = status.HardState.Term, Vote = status.HardState.Vote, Commit = _commitIndex };
        }
        return append.Term != 0 && append.Commit < _commitIndex ? append with { Commit = _commitIndex } : append;
    }
}
