using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Access;

/// <summary>Puts this member's keys on the list. While it leads, it removes the keys of former holders and used invitations, and
/// withdraws the invitations of former administrators.</summary>
/// <remarks>One caller at a time; any thread may read <see cref="Failure"/>.</remarks>
public sealed class ListUpkeep(IMember member, CertificateKeeper keeper, ReplicatedList list, Gate gate, VisitLog visits)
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
        visits.ForgetRevoked(list.Current);
        try
        {
            foreach (ListEntry entry in keeper.Keys?.Entries ?? [])
                await list.SetAsync(entry, cancellationToken);
            if (leads)
            {
                await KeepInvitationsAsync(cancellationToken);
                await KeepKeysAsync(cancellationToken);
            }
            (_done, _failure) = (now, null);
        }
        catch (EtcdException failed)
        {
            _failure = failed.Message;
        }
    }

    private async Task KeepInvitationsAsync(CancellationToken cancellationToken)
    {
        (IssuedList now, ClusterView cluster) = (list.Current, member.Cluster.Current);
        foreach (InvitationEntry entry in InvitationEntry.In(now).Where(static entry => !entry.IsWithdrawn))
        {
            // The withdrawal also binds members of an earlier release, and outlasts a right that is granted again.
            if (entry.IsUsed(cluster))
                await list.RemoveAsync([entry.Line], cancellationToken);
            else if (InvitationEntry.HasEnded(now, member.Auth.Current, entry.MemberId))
                await list.AddAsync((entry with { IsWithdrawn = true }).Line, cancellationToken);
        }
        foreach (InvitationOrigin used in InvitationOrigin.In(now).Where(origin => !origin.IsAdmitted && origin.IsUsed(cluster)))
        {
            await list.AddAsync((used with { IsAdmitted = true }).Line, cancellationToken);
            await list.RemoveAsync([used.Line], cancellationToken);
        }
    }

    private async Task KeepKeysAsync(CancellationToken cancellationToken)
    {
        // An entry comes after its holder in the log, and a holder never returns.
        IssuedList now = list.Current;
        await list.RemoveAsync(
            [
                .. now.Entries.Where(entry => IssuedList.HolderOf(entry.Owner) is { } holder && gate.IsRemoved(holder)),
                .. KeyOrigin.In(now).Where(origin => gate.IsRemoved(origin.Client) || now.IsRevoked(origin.Client, origin.Key))
                    .Select(static origin => origin.Line),
                .. now.Revocations.Where(one => gate.IsRemoved(one.Client))
                    .Select(static one => IssuedList.RevocationOf(one.Client, one.Key)),
            ],
            cancellationToken);
        // A revocation may have been interrupted, and a member of an earlier release may have listed the key again.
        foreach ((Holder client, string key) in now.Revocations)
            await ClientKeys.UnlistAsync(list, client, key, cancellationToken);
    }
}
