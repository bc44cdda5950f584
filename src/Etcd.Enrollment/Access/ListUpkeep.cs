using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Access;

/// <summary>Puts this member's keys on the list. While it leads, it removes the keys of former holders, and used invitations.</summary>
/// <remarks>One caller at a time; any thread may read <see cref="Failure"/>.</remarks>
public sealed class ListUpkeep(IMember member, CertificateKeeper keeper, ReplicatedList list, Gate gate)
{
    /// <summary>Until its keys are listed, any certificate with a member's id counts, so this is short.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private (AuthView? Auth, ClusterView? Cluster, OwnKeys? Keys, bool Leads) _done;
    private volatile string? _failure;

    /// <summary>Why the last change of the list failed; null if it did not.</summary>
    public string? Failure => _failure;

    public async Task RunOnceAsync(CancellationToken cancellationToken)
    {
        bool leads = member.LeaderId == member.MemberId;
        (AuthView?, ClusterView?, OwnKeys?, bool) now = (member.Auth.Current, member.Cluster.Current, keeper.Keys, leads);
        if (_done == now || !member.IsReady || !member.HasLeader || member.Cluster.Current.Find(member.MemberId) is null)
            return;
        try
        {
            foreach (ListEntry entry in keeper.Keys?.Entries ?? [])
                await list.SetAsync(entry, cancellationToken);
            // An entry comes after its holder in the log, and a holder never returns.
            IEnumerable<ListEntry> orphans =
                list.Current.Entries.Where(entry => IssuedList.HolderOf(entry.Owner) is { } holder && gate.IsRemoved(holder));
            IEnumerable<ListEntry> used = InvitationEntry.In(list.Current)
                .Where(entry => !entry.IsWithdrawn && entry.IsUsed(member.Cluster.Current)).Select(static entry => entry.Line);
            await list.RemoveAsync(leads ? orphans.Concat(used) : [], cancellationToken);
            (_done, _failure) = (now, null);
        }
        catch (EtcdException failed)
        {
            _failure = failed.Message;
        }
    }
}
