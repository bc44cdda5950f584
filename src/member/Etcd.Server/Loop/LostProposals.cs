using Etcd.Foundation.FailPoints;
using Etcd.Raft;
using Etcd.Server.Proposals;

namespace Etcd.Server.Loop;

/// <summary>Finds the writes of this member's clients that a change of leader has provably lost, so that they can be proposed
/// again.</summary>
/// <remarks>The proof is in docs/internals/leader-changes.md. No write is proposed in a new term before those of the last one are
/// settled. That keeps their order, and means that all unsettled writes have one term.</remarks>
/// <param name="checksTerm">Whether that member takes a proposal only in the term in which it was sent; null while that is unknown.</param>
internal sealed class LostProposals(RaftNode raft, ProposalTable clients, Func<ulong, bool?> checksTerm)
{
    /// <summary>A leader that was heard in so many ticks, and cannot be asked for its features, is taken for one of Go's.</summary>
    private const int UnknownLeaderTicks = 5;

    private ulong _unsettledTerm; // 0 if there is none.
    private ulong _appliedTerm;
    private bool _bindsToTerm;
    private bool _leaderIsUnknown, _heardLeader;
    private int _unknownTicks;

    /// <summary>Writes of an earlier term may still turn out to be lost.</summary>
    public bool IsUnsettled => _unsettledTerm != 0 && _unsettledTerm < raft.BasicStatus().HardState.Term;

    /// <summary>Called while there is a leader, before writes are proposed. It puts lost ones in front of the parked ones.</summary>
    /// <returns>False if writes have to wait.</returns>
    public bool TrySettle(ParkedProposals parked)
    {
        // Unknown right after a reconnection, and when the leader has just exited. A write sent then could never be proved lost.
        bool? leaderChecksTerm = checksTerm(raft.BasicStatus().SoftState.LeaderId);
        Planted.Bug("ProposesAgainAfterGoLeader", ref leaderChecksTerm, wrong: true);
        (_leaderIsUnknown, _bindsToTerm) = (leaderChecksTerm is null, leaderChecksTerm == true);
        if (!_leaderIsUnknown)
            _unknownTicks = 0;
        else if (_unknownTicks < UnknownLeaderTicks)
            return false;
        if (!IsUnsettled)
            return true;
        bool isProven = _appliedTerm > _unsettledTerm;
        Planted.Bug("ProposesAgainAtElection", ref isProven, wrong: true);
        if (!isProven)
            return false;
        // A member that was replaced by Go's etcd passes a late copy on to the new leader, which has to drop it.
        if (_bindsToTerm)
            parked.AddFirst(clients.TakeBackTermBound());
        Forget();
        return true;
    }

    /// <summary>Called after <see cref="TrySettle"/>, before a batch of writes is handed to raft.</summary>
    /// <returns>Whether they can enter the log only in the present term.</returns>
    public bool BindToTerm()
    {
        if (_bindsToTerm)
            _unsettledTerm = raft.BasicStatus().HardState.Term;
        return _bindsToTerm;
    }

    /// <summary>This member has applied the first entry of a term, and so every entry of earlier terms that will ever be applied.</summary>
    public void TermApplied(ulong term) => _appliedTerm = term;

    /// <summary>A snapshot may hold any of the unsettled writes, so none of them is ever proposed again.</summary>
    public void SnapshotArrived()
    {
        bool mayHoldWrites = true;
        Planted.Bug("ProposesAgainAfterSnapshot", ref mayHoldWrites, wrong: false);
        if (mayHoldWrites)
            Forget();
    }

    public void HeartbeatArrived() => _heardLeader = true;

    public void Tick()
    {
        if (_leaderIsUnknown && _heardLeader && _unknownTicks < UnknownLeaderTicks)
            _unknownTicks++;
        _heardLeader = false;
    }

    private void Forget()
    {
        _unsettledTerm = 0;
        clients.ForgetTermBound();
    }
}
