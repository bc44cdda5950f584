using Etcd.Server.Applying;
using Etcd.Store.Lease;
using Etcd.Store.Membership;

namespace Etcd.Server.Loop;

/// <summary>When this member leads and has applied everything that was decided before, its clock counts for leases. Apply thread.</summary>
internal sealed class LeaderTakeover(
    RaftView view, LoopInbox inbox, Lessor leases, Cluster cluster, LeaseClock leaseClock, MemberOptions options)
{
    /// <summary>The time that every lease gets on top of its TTL.</summary>
    /// <remarks>A Go leader that is cut off confirms renewals for two more election timeouts. Go's followers wait out the first before
    /// they campaign, but ours may elect at once.</remarks>
    private TimeSpan Extension => options.ElectionTimeout * (options.ElectsWhenLeaderExits && cluster.Current.Members.Count > 1 ? 2 : 1);

    public void LeaderEntryApplied(ulong term)
    {
        view.NoteAppliedTerm(term);
        inbox.Tell(new LoopEvent.LeaderEntryApplied(term));
        if (!Leads(term))
            return;
        leases.Promote(leaseClock.Now, Extension);
        // The loop may have lost leadership meanwhile, before there was anything to demote.
        if (!Leads(term))
            leases.Demote();
    }

    private bool Leads(ulong term) => view.IsLeader && view.Term == term;
}
