using System.Globalization;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Joining;

/// <summary>What the cluster's list records of an invitation (docs/formats/joining.md#invitations). It holds no secret.</summary>
/// <param name="Expires">In Unix milliseconds.</param>
/// <param name="ClusterId">A restored cluster has the entries of its original, and does not accept their tokens.</param>
internal sealed record InvitationEntry(string Name, ulong MemberId, long Expires, ulong ClusterId, bool IsWithdrawn = false)
{
    private const string Invited = "invited", Withdrawn = "withdrawn";

    public ListEntry Line => new($"{(IsWithdrawn ? Withdrawn : Invited)}:{MemberId:x}", $"{Name}+{Expires}+{ClusterId:x}");

    public static IEnumerable<InvitationEntry> In(IssuedList list) => list.Entries.Select(Parse).OfType<InvitationEntry>();

    public static bool HasWithdrawal(IssuedList list, ulong memberId) => list.Of($"{Withdrawn}:{memberId:x}").Any();

    /// <summary>A token ends with its inviter's right, before the leader has recorded the withdrawal.</summary>
    public static bool HasEnded(IssuedList list, AuthView auth, ulong memberId) =>
        HasWithdrawal(list, memberId) || InvitationOrigin.AskerOf(list, memberId)?.HasLeft(auth, list) == true;

    public bool IsUsed(ClusterView cluster) => cluster.WasAdded(MemberId);

    public IssuedInvitation ToMessage(IssuedList list) =>
        new() { Name = Name, MemberId = MemberId, Expires = Expires, Inviter = InvitationOrigin.AskerOf(list, MemberId)?.User ?? "" };

    private static InvitationEntry? Parse(ListEntry line) =>
        line.Owner.Split(':') is [var kind and (Invited or Withdrawn), var member]
        && line.Value.Split('+') is [var name, var time, var cluster]
        && MemberPlan.IsName(name) && TryParseId(member, out ulong memberId) && TryParseId(cluster, out ulong clusterId)
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long expires)
        && expires <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new InvitationEntry(name, memberId, expires, clusterId, kind == Withdrawn)
            : null;

    private static bool TryParseId(string hex, out ulong id) =>
        ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out id);
}
