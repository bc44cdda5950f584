using System.Globalization;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Joining;

/// <summary>What the cluster's list records of an invitation (docs/formats/joining.md#invitations). It holds no secret.</summary>
/// <param name="Expires">In Unix milliseconds.</param>
internal sealed record InvitationEntry(string Name, ulong MemberId, long Expires, bool IsWithdrawn = false)
{
    private const string Invited = "invited", Withdrawn = "withdrawn";

    public ListEntry Line => new($"{(IsWithdrawn ? Withdrawn : Invited)}:{MemberId:x}", $"{Name}+{Expires}");

    public static IEnumerable<InvitationEntry> In(IssuedList list) => list.Entries.Select(Parse).OfType<InvitationEntry>();

    public static bool HasWithdrawal(IssuedList list, ulong memberId) => list.Of($"{Withdrawn}:{memberId:x}").Any();

    public bool IsUsed(ClusterView cluster) => cluster.Find(MemberId) is not null || cluster.IsRemoved(MemberId);

    public IssuedInvitation ToMessage() => new() { Name = Name, MemberId = MemberId, Expires = Expires };

    private static InvitationEntry? Parse(ListEntry line) =>
        line.Owner.Split(':') is [var kind and (Invited or Withdrawn), var hex] && line.Value.Split('+') is [var name, var time]
        && MemberPlan.IsName(name) && ulong.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long expires)
        && expires <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? new InvitationEntry(name, id, expires, kind == Withdrawn)
            : null;
}
