using Etcd.Server.Applying;
using Etcd.Store.Lease;

namespace Etcd.Server.Loop;

/// <summary>When this member leads and has applied everything that was decided before, its clock counts for leases. Apply thread.</summary>
internal sealed class LeaderTakeover(RaftView view, LoopInbox inbox, Lessor leases, Uptime uptime, MemberOptions options)
{
    public void LeaderEntryApplied(ulong term)
    {
        view.NoteAppliedTerm(term);
        inbox.Tell(new LoopEvent.LeaderEntryApplied(term));
        if (!Leads(term))
            return;
        leases.Promote(uptime.Now, options.ElectionTimeout);
        // The loop may have lost leadership meanwhile, before there was anything to demote.
        if (!Leads(term))
            leases.Demote();
    }

    private bool Leads(ulong term) => view.IsLeader && view.Term == term;
}
