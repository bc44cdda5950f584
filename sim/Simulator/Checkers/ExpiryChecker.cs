using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>A lease expires only while it could be renewed, which it cannot while its leader applies nothing of what is committed.
/// The check is made when the revocation is proposed, so it needs no client that tries to renew just then.</summary>
internal sealed class ExpiryChecker(World world, SimMember machine)
{
    /// <summary>A leader needs two scans of its leases to notice a stall.</summary>
    private static readonly TimeSpan s_timeToNotice = TimeSpan.FromSeconds(1.2);

    private (ulong Term, ulong Index)? _stalledAt;
    private TimeSpan _stalledSince;

    public void TurnEnded()
    {
        (ulong, ulong)? position =
            machine.Running is { } member && member.CommittedIndex > member.AppliedIndex ? (member.RaftTerm, member.AppliedIndex) : null;
        if (position is null || position != _stalledAt || machine.Delays.LastPauseEnd > _stalledSince)
            (_stalledAt, _stalledSince) = (position, world.Scheduler.Now);
    }

    public void Sent(Message append)
    {
        TimeSpan noticed = _stalledSince + s_timeToNotice;
        if (_stalledAt?.Term != append.Term || world.Scheduler.Now < noticed || machine.Delays.LastPauseEnd > _stalledSince)
            return;
        foreach (LeaseLife lease in world.Leases.Leases.Where(lease => lease.RevokeAsked is null && lease.PromisedUntil > noticed))
        {
            if (append.Entries.Any(entry => StateChecker.ReadRequest(entry) is LeaseRevokeRequest revoke && revoke.ID == lease.Id))
                world.Findings.Add("lease: expired at a stalled leader", $"lease {lease.Id} at {machine.Name}, since {_stalledSince}");
        }
    }
}
