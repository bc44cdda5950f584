using Etcd.Foundation.Logging;
using Etcd.Server.Applying;
using Etcd.Server.Versions;
using Etcd.Server.Workers;
using Etcd.Store.Lease;

namespace Etcd.Server.Loop;

/// <summary>What begins when this member leads and has applied everything that was decided before: its clock counts for leases, and it
/// decides on the cluster's version. Apply thread.</summary>
internal sealed class LeaderTakeover(
    RaftView view, LoopInbox inbox, Lessor leases, Uptime uptime, VersionMonitor versions, MemberOptions options, Logger log,
    CancellationToken stopping)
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
        versions.LookAsync(stopping).LogFailure("cluster version", log);
    }

    private bool Leads(ulong term) => view.IsLeader && view.Term == term;
}
