using Etcd.Store.Lease;

namespace Etcd.Server.Loop;

/// <summary>What follows when another member leads, or none. Member loop.</summary>
internal sealed class LeaderChanges(ulong memberId, RaftView view, Lessor leases, HeartbeatPace heartbeats, IMemberObserver observer, RaftLogger log)
{
    /// <param name="before">The last leader; 0 if there was none.</param>
    /// <param name="now">0 if there is none.</param>
    public void Follow(ulong before, ulong now)
    {
        heartbeats.Forget();
        if (now != memberId)
            leases.Demote();
        observer.LeaderChanged(now);
        log.LeaderChanged(before, now, view.Term);
    }
}
