using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>Lengthens the election timeout while one term after the other ends without a leader, by skipping ticks. Member loop.</summary>
/// <remarks>A vote waits for a sync. If that takes longer than the timeout, each vote would arrive after its term has ended.
/// A member that has given no vote in this term waits for none, and keeps the usual timeout. Otherwise a rival with a shorter log and
/// without pre-votes would begin each new term before this member could campaign.</remarks>
/// <param name="usesPreVote">Without it, terms also pass while the quorum is away, and a longer timeout would delay its return.</param>
internal sealed class ElectionBackoff(RaftNode raft, bool usesPreVote)
{
    /// <summary>Terms with the usual timeout. One split vote says nothing about the disks.</summary>
    private const int UsualTerms = 2;

    private const int MostDoublings = 3;

    private ulong _term = raft.BasicStatus().HardState.Term;
    private int _termsWithoutLeader;
    private long _ticks;

    /// <summary>Passes a tick on to raft, or skips it.</summary>
    public void Tick()
    {
        BasicStatus status = raft.BasicStatus();
        if (status.SoftState.LeaderId != RaftIds.None)
            _termsWithoutLeader = 0;
        else if (usesPreVote && status.HardState.Term != _term)
            _termsWithoutLeader++;
        _term = status.HardState.Term;
        int doublings = status.HardState.Vote == RaftIds.None ? 0 : Math.Clamp(_termsWithoutLeader - UsualTerms, 0, MostDoublings);
        if (++_ticks % (1 << doublings) == 0)
            raft.Tick();
    }
}
