using Etcd.Raft;

namespace Etcd.Server.Loop;

/// <summary>What a follower does when its leader's process has ended: it need not wait for an election timeout to know that.</summary>
/// <remarks>Each voter asks for pre-votes as soon as it knows, and <see cref="RaftConfig.FavorsBestCandidate"/> keeps them from splitting
/// the vote. Members that still hear the leader ignore the request, so a false report deposes nobody.</remarks>
internal sealed class LeaderEnd(RaftNode raft, ulong memberId)
{
    /// <summary>For so long a voter asks again: a message may be lost, or a change of membership unapplied.</summary>
    private const int CampaignTicks = 4;

    private ulong _term;
    private int _ticksLeft;

    /// <summary>A member's process has ended, as far as the network can tell.</summary>
    public void Ended(ulong id)
    {
        BasicStatus status = raft.BasicStatus();
        if (status.SoftState.LeaderId != id || id == memberId)
            return;
        if (status.HardState.Term != _term)
            (_term, _ticksLeft) = (status.HardState.Term, CampaignTicks);
        // The leader's last messages can arrive after the first report. One that is still heard later has a listener that comes and goes.
        if (_ticksLeft == 0)
            return;
        raft.ForgetLeader();
        Campaign();
    }

    public void Tick()
    {
        if (_ticksLeft > 0 && --_ticksLeft < CampaignTicks - 1) // The first tick may come at once.
            Campaign();
    }

    private void Campaign()
    {
        BasicStatus status = raft.BasicStatus();
        if (status.SoftState.LeaderId == RaftIds.None && status.HardState.Term == _term && raft.MayCampaign)
            raft.Campaign();
    }
}
