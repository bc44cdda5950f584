using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>etcd's promises about leases: one that was renewed lives for its TTL from then on; one that nobody renews ends, with its key.</summary>
internal sealed class LeaseChecker(RevisionLog log, Findings findings)
{
    /// <summary>What a change of the leader may add: the leases start over with two election timeouts on top; then scans of half a second.</summary>
    private static readonly TimeSpan s_slack = TimeSpan.FromSeconds(5);

    /// <param name="leases">All of them.</param>
    /// <param name="calmSince">No fault and no change of the leader since.</param>
    /// <param name="now">The end of the run.</param>
    public void Check(LeaseBook leases, TimeSpan calmSince, TimeSpan now)
    {
        foreach (LeaseLife lease in leases.Leases)
        {
            LoggedRevision? end = log.At(lease.Key, log.Last) is { Change.Value: null } deletion ? log.Find(deletion.Revision) : null;
            if (end is not null)
                CheckNotEarly(lease, end);
            else if (lease.KeyIsAttached)
                CheckEnded(lease, calmSince, now);
        }
    }

    private void CheckNotEarly(LeaseLife lease, LoggedRevision end)
    {
        if (lease.RevokeAsked is { } asked && asked <= end.FirstSeen)
            return;
        foreach ((TimeSpan invoked, TimeSpan answered) in lease.Renewals)
        {
            if (answered < end.FirstSeen && invoked + lease.Ttl > end.FirstSeen)
                findings.Add("lease: ended early", $"lease {lease.Id:x} of {lease.Ttl.TotalSeconds} s was renewed at {invoked.TotalSeconds:F3} (answered {answered.TotalSeconds:F3}), but {lease.Key} was gone at {end.FirstSeen.TotalSeconds:F3}, revision {end.Revision}");
        }
    }

    private void CheckEnded(LeaseLife lease, TimeSpan calmSince, TimeSpan now)
    {
        TimeSpan from = calmSince > lease.LastPossibleRenewal ? calmSince : lease.LastPossibleRenewal;
        TimeSpan latest = from + lease.Ttl + s_slack;
        if (latest < now)
            findings.Add("lease: outlived", $"lease {lease.Id:x} of {lease.Ttl.TotalSeconds} s was last renewed before {lease.LastPossibleRenewal.TotalSeconds:F3}, the cluster was calm since {calmSince.TotalSeconds:F3}, but {lease.Key} still exists at {now.TotalSeconds:F3}");
    }
}
