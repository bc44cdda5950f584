using Etcd.Raft;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>Finds the writes of this member's clients that a change of leader has provably lost, so that they can be proposed
/// again.</summary>
/// <remarks>The proof is in docs/formats/peer.md#writes-that-a-leader-change-has-lost. No write is proposed in a new term before those of
/// the last one are settled. That keeps their order, and means that all unsettled writes have one term.</remarks>
/// <param name="checksTerm">Whether that other member takes a forwarded proposal only in the term in which it was sent.</param>
internal sealed class LostProposals(RaftNode raft, ProposalTable clients, Func<ulong, bool> checksTerm)
{
    private ulong _unsettledTerm; // 0 if there is none.

    /// <summary>Writes of an earlier term may still turn out to be lost, so newer ones have to wait.</summary>
    public bool HoldsNewWrites => _unsettledTerm != 0 && _unsettledTerm < raft.BasicStatus().HardState.Term;

    /// <summary>Called before a batch of writes is handed to raft.</summary>
    /// <returns>Whether they can enter the log only in the present term.</returns>
    public bool BindToTerm()
    {
        BasicStatus status = raft.BasicStatus();
        if (!LeaderChecksTerm(status))
            return false;
        _unsettledTerm = status.HardState.Term;
        return true;
    }

    /// <summary>This member has applied the first entry of a term, and so every entry of earlier terms that will ever be applied.</summary>
    /// <returns>The lost writes, oldest first.</returns>
    public List<Proposal> Settle(ulong appliedTerm)
    {
        if (_unsettledTerm == 0 || appliedTerm <= _unsettledTerm)
            return [];
        // A member that was replaced by Go's etcd passes a late copy on to the new leader, which has to drop it.
        List<Proposal> lost = LeaderChecksTerm(raft.BasicStatus()) ? clients.TakeBackTermBound() : [];
        Forget();
        return lost;
    }

    /// <summary>A snapshot may hold any of the unsettled writes, so none of them is ever proposed again.</summary>
    public void Forget()
    {
        _unsettledTerm = 0;
        clients.ForgetTermBound();
    }

    private bool LeaderChecksTerm(in BasicStatus status) => status.SoftState.LeaderId == status.Id || checksTerm(status.SoftState.LeaderId);
}
