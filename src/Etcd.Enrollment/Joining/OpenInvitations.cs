using Etcd.Enrollment.Access;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Store.Membership;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>Records, lists and withdraws invitations (docs/adr/0079-commands-for-scripts.md). Thread-safe.</summary>
public sealed class OpenInvitations(IMember member, TimeProvider clock)
{
    /// <summary>A member whose clock is slow still accepts a token that has expired here, so its entries stay for this long.</summary>
    private static readonly TimeSpan s_keptAfterExpiry = TimeSpan.FromDays(1);

    private readonly Vacancy _vacancy = new(member);
    private readonly ReplicatedList _list = new(member);

    /// <exception cref="JoinException">The cluster has no quorum.</exception>
    public async Task<InvitationsResponse> ListAsync(CancellationToken cancellationToken) => ToResponse(await ReadAsync(cancellationToken));

    /// <exception cref="JoinException">The cluster has no quorum, or a token was used at the same moment.</exception>
    public async Task<InvitationsResponse> WithdrawAsync(string name, CancellationToken cancellationToken)
    {
        MemberPlan.CheckName(name);
        InvitationEntry[] open = [.. (await ReadAsync(cancellationToken)).Where(entry => entry.Name == name)];
        foreach (InvitationEntry entry in open)
            await RecordAsync(entry with { IsWithdrawn = true }, cancellationToken);
        // A join that adds its learner later than this sees the withdrawal, and does not hand out the keys.
        if (open.FirstOrDefault(entry => entry.IsUsed(member.Cluster.Current)) is { } used)
        {
            throw new JoinException(
                $"a token for {name} was used while it was being withdrawn",
                $"if you did not use it, run `etcdctl member remove {used.MemberId:x}`, and then `etcdctl pki rotate --stolen`");
        }
        return ToResponse(open);
    }

    /// <summary>Adds the entry, and removes those that expired long ago.</summary>
    /// <exception cref="JoinException">The cluster has not confirmed the change.</exception>
    internal async Task RecordAsync(InvitationEntry entry, CancellationToken cancellationToken)
    {
        long oldest = (clock.GetUtcNow() - s_keptAfterExpiry).ToUnixTimeMilliseconds();
        try
        {
            await _list.RemoveAsync(
                InvitationEntry.In(_list.Current).Where(old => old.Expires < oldest).Select(static old => old.Line), cancellationToken);
            await _list.AddAsync(entry.Line, cancellationToken);
        }
        catch (EtcdException failure)
        {
            throw new JoinException(
                $"the cluster cannot update its invitations: {failure.Message}",
                "repeat the command; if it fails again, see: etcdctl doctor",
                Outcome.Unavailable);
        }
    }

    private async Task<IEnumerable<InvitationEntry>> ReadAsync(CancellationToken cancellationToken)
    {
        ClusterView cluster = await _vacancy.ReadAsync(cancellationToken);
        (IssuedList list, long now) = (_list.Current, clock.GetUtcNow().ToUnixTimeMilliseconds());
        return InvitationEntry.In(list).Where(entry => entry.ClusterId == member.ClusterId)
            .Where(entry => entry.Expires >= now && !entry.IsUsed(cluster) && !InvitationEntry.HasWithdrawal(list, entry.MemberId))
            .OrderBy(static entry => entry.Expires);
    }

    private static InvitationsResponse ToResponse(IEnumerable<InvitationEntry> entries) =>
        new() { Invitations = { entries.Select(static entry => entry.ToMessage()) } };
}
