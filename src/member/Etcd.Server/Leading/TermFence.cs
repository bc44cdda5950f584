using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server.Applying;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;

namespace Etcd.Server.Leading;

/// <summary>Keeps what was proposed for one <see cref="LeaderTerm"/> out of any other.</summary>
internal sealed class TermFence(RaftNode raft, ProposalTable clients, Answers answers)
{
    /// <summary>Whether raft may get the request now. If not, its caller is told that this member does not lead.</summary>
    /// <remarks>Asks raft, not the view: that does not know the messages of this step yet, and raft would forward the proposal to the
    /// leader that those messages announced.</remarks>
    public bool Admits(ulong requestId, ulong term)
    {
        BasicStatus status = raft.BasicStatus();
        bool leads = status.SoftState.Role == RaftRole.Leader && status.HardState.Term == term;
        Planted.Bug("StaleLeaderRevokes", ref leads, wrong: true);
        if (!leads)
            Reject(requestId, EtcdError.NotLeader);
        return leads;
    }

    /// <summary>Whether the voters are still those that the leader counted. If not, the change is rejected.</summary>
    public bool Admits(ulong requestId, OwnChange change)
    {
        bool holds = change.HoldsFor(raft.Status().Config.Voters);
        if (!holds)
            Reject(requestId, EtcdError.Unhealthy);
        return holds;
    }

    /// <param name="proposal">Its id is 0 if nobody waits for it.</param>
    public void Propose(Proposal proposal, ulong term)
    {
        if (!Admits(proposal.RequestId, term) || (proposal.RequestId != 0 && !clients.TryPropose(proposal.RequestId)))
            return;
        if (raft.Propose(proposal.Data) is not null)
            Reject(proposal.RequestId, EtcdError.NotLeader); // It is handing its leadership over, or has removed itself.
    }

    private void Reject(ulong requestId, EtcdError error)
    {
        if (requestId != 0 && clients.Claim(requestId, ApplyResult.Refused(error)) is { } waiting)
            answers.Add(waiting);
    }
}
