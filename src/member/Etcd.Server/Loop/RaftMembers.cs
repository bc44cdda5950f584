using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Keeps raft's configuration equal to the state machine's member list, so that the two cannot disagree about a quorum.
/// Member loop.</summary>
/// <param name="founders">How many entries raft has just made for a new cluster. Its configuration has them already.</param>
internal sealed class RaftMembers(RaftNode raft, ulong founders)
{
    /// <summary>Makes a member list raft's configuration.</summary>
    public static void Configure(RaftNode raft, ConfState wanted)
    {
        ConfState present = raft.Status().Config;
        // Voters come first, because raft rejects a configuration without one.
        Change(ConfChangeType.AddNode, wanted.Voters.Except(present.Voters));
        Change(ConfChangeType.AddLearnerNode, wanted.Learners.Except(present.Learners));
        Change(ConfChangeType.RemoveNode, present.Voters.Concat(present.Learners).Except(wanted.Voters).Except(wanted.Learners));

        void Change(ConfChangeType type, IEnumerable<ulong> ids)
        {
            foreach (ulong id in ids)
                raft.ApplyConfChange(new ConfChange(0, type, id, default));
        }
    }

    /// <returns>Raft's configuration afterwards.</returns>
    public ConfState Follow(LoopEvent.ConfChanged applied)
    {
        bool isNews = applied.Index > founders;
        Planted.Bug("RaftKeepsItsFirstMembers", ref isNews, false);
        if (isNews)
            Configure(raft, applied.Members);
        return raft.Status().Config;
    }
}
