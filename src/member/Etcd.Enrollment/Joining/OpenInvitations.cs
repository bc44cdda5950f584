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
    public async Task<InvitationsResponse> ListAsync(CancellationToken cancellationToken) =>
        ToResponse((await ReadAsync(cancellationToken)).Where(entry => !HasEnded(entry.MemberId)));

    /// <exception cref="JoinException">The cluster has no quorum, or a token was used at the same moment.</exception>
    public async Task<InvitationsResponse> WithdrawAsync(string name, CancellationToken cancellationToken)
    {
        MemberPlan.CheckName(name);
        InvitationEntry[] open = [.. (await ReadAsync(cancellationToken)).Where(entry => entry.Name == name)];
        foreach (InvitationEntry entry in open)
            await RecordAsync(entry with { IsWithdrawn = true }, asker: null, cancellationToken);
        // A join that adds its learner later than this sees the withdrawal, and does not hand out the keys.
        if (open.FirstOrDefault(entry => entry.IsUsed(member.Cluster.Current)) is { } used)
        {
            throw new JoinException(
                $"a token for {name} was used while it was being withdrawn",
                $"if you did not use it, run `etcdctl member remove {used.MemberId:x}`, and then `etcdctl pki rotate --stolen`");
        }
        return ToResponse(open);
    }

    /// <summary>Withdraws the invitations that a former administrator has made or may have made, and reports those of one user.</summary>
    /// <exception cref="JoinException">The cluster has no quorum.</exception>
    public async Task<ReviewResponse> ReviewAsync(ReviewRequest request, CancellationToken cancellationToken)
    {
        InvitationEntry[] open = [.. await ReadAsync(cancellationToken)];
        InvitationEntry[] unrecorded = [.. open.Where(entry => InvitationOrigin.AskerOf(_list.Current, entry.MemberId) is null)];
        foreach (InvitationEntry entry in unrecorded.Union(open.Where(entry => HasEnded(entry.MemberId))))
            await RecordAsync(entry with { IsWithdrawn = true }, asker: null, cancellationToken);
        // A join that adds its learner later than this sees the withdrawal, and does not hand out the keys.
        (IssuedList list, ClusterView cluster) = (_list.Current, member.Cluster.Current);
        long now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        InvitationOrigin[] own = [.. InvitationOrigin.In(list).DistinctBy(static origin => origin.MemberId)
            .Where(origin => origin.Asker.User == request.User && (request.Key.Length == 0 || origin.Asker.Key == request.Key))];
        return new ReviewResponse
        {
            Withdrawn =
            {
                own.Where(origin => !origin.IsUsed(cluster) && origin.Expires >= now)
                    .Where(origin => InvitationEntry.HasWithdrawal(list, origin.MemberId)).Select(static origin => origin.ToMessage()),
                unrecorded.Where(entry => !entry.IsUsed(cluster)).Select(entry => entry.ToMessage(list)),
            },
            Used = { own.Where(origin => origin.IsUsed(cluster)).Select(static origin => origin.ToMessage()) },
            Administrators = { ReplicatedList.AdministratorsIn(member.Auth.Current) },
            UsedByUnknown =
            {
                InvitationOrigin.FindUnrecorded(list, cluster)
                    .Select(id => new IssuedInvitation { MemberId = id, Name = cluster.Find(id)?.Name ?? "" }),
            },
        };
    }

    /// <inheritdoc cref="InvitationEntry.HasEnded"/>
    internal bool HasEnded(ulong memberId) => InvitationEntry.HasEnded(_list.Current, member.Auth.Current, memberId);

    /// <summary>Adds the entry, and removes those that expired long ago.</summary>
    /// <param name="asker">Null records none.</param>
    /// <exception cref="JoinException">The cluster has not confirmed the change.</exception>
    internal async Task RecordAsync(InvitationEntry entry, Asker? asker, CancellationToken cancellationToken)
    {
        long oldest = (clock.GetUtcNow() - s_keptAfterExpiry).ToUnixTimeMilliseconds();
        try
        {
            await _list.RemoveAsync(
                InvitationEntry.In(_list.Current).Where(old => old.Expires < oldest).Select(static old => old.Line), cancellationToken);
            await _list.RemoveAsync(
                InvitationOrigin.In(_list.Current).Where(old => old.Expires < oldest && !old.IsUsed(member.Cluster.Current))
                    .Select(static old => old.Line),
                cancellationToken);
            // This comes first, so that the invitation never looks like one of an earlier release.
            if (asker is not null)
                await _list.AddAsync(new InvitationOrigin(entry.Name, entry.MemberId, entry.Expires, asker).Line, cancellationToken);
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

    private InvitationsResponse ToResponse(IEnumerable<InvitationEntry> entries) =>
        new() { Invitations = { entries.Select(entry => entry.ToMessage(_list.Current)) } };
}
