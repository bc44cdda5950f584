using System.Globalization;
using Etcd.Enrollment.Access;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Joining;

/// <summary>The list's record of who asked for an invitation (docs/formats/joining.md#invitations).</summary>
/// <param name="Expires">In Unix milliseconds.</param>
/// <param name="IsAdmitted">The token was used. That record stays, also in a restored cluster, whose members have other ids.</param>
internal sealed record InvitationOrigin(string Name, ulong MemberId, long Expires, Asker Asker, bool IsAdmitted = false)
{
    private const string Inviter = "inviter", Admitted = "admitted", Settled = "settled";

    public ListEntry Line => new($"{(IsAdmitted ? Admitted : Inviter)}:{MemberId:x}", $"{Name}+{Expires}+{Asker.Text}");

    public static IEnumerable<InvitationOrigin> In(IssuedList list) => list.Entries.Select(Parse).OfType<InvitationOrigin>();

    // Stored by sharp.7: invitations without an inviter.
    /// <returns>Null if that is not recorded.</returns>
    public static Asker? AskerOf(IssuedList list, ulong memberId) =>
        list.Of($"{Inviter}:{memberId:x}").Concat(list.Of($"{Admitted}:{memberId:x}")).Select(Parse).FirstOrDefault()?.Asker;

    /// <summary>The present and removed members that have joined with an invitation of which the list has no record.</summary>
    public static IEnumerable<ulong> FindUnrecorded(IssuedList list, ClusterView cluster) => cluster.Members
        .Where(static member => !member.IsStarted || Invitation.IsIdOf(member.Name, member.Id)).Select(static member => member.Id)
        .Concat(cluster.Removed)
        .Where(id => Invitation.IsIdOfJoin(id) && AskerOf(list, id) is null && !list.Of($"{Admitted}:{id:x}").Any());

    /// <summary>Replaces the record of a join when the keys that it has fetched are worthless.</summary>
    public static ListEntry SettlementOf(ulong memberId) => new($"{Admitted}:{memberId:x}", Settled);

    public bool IsUsed(ClusterView cluster) => IsAdmitted || cluster.WasAdded(MemberId);

    public IssuedInvitation ToMessage() => new() { Name = Name, MemberId = MemberId, Expires = Expires, Inviter = Asker.User };

    private static InvitationOrigin? Parse(ListEntry line) =>
        line.Owner.Split(':') is [var kind and (Inviter or Admitted), var member]
        && line.Value.Split('+') is [var name, var time, .. var fields] && MemberPlan.IsName(name) && Asker.Parse(fields) is { } asker
        && ulong.TryParse(member, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong memberId)
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long expires)
        && expires <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new InvitationOrigin(name, memberId, expires, asker, kind == Admitted)
            : null;
}
