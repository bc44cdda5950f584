using Etcd.Pki.Managed;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Access;

/// <summary>Which verified certificates count, by one moment's replicated state (docs/formats/certificates.md#who-is-accepted).</summary>
/// <remarks>Pure. Each method returns why a certificate is rejected, or null.</remarks>
/// <param name="HasClient">Whether a client of that name and generation exists.</param>
internal sealed record AccessRules(IssuedList List, ClusterView Cluster, Func<Holder, bool> HasClient)
{
    private const string Dropped = "its CA is not one of the cluster's; a rotation may have dropped it";

    /// <summary>They count without the list, so that root gets in at its own member while there is no quorum.</summary>
    public OwnKeys? Own { get; init; }

    public bool IsAuthEnabled { get; init; }

    /// <summary>False while this member has no leader or replays its log, so that its state may be old.</summary>
    public bool IsCurrent { get; init; }

    public string? AtClientPort(Credential shown, CaKind ca)
    {
        Holder holder = shown.Holder;
        if (holder.MemberId != 0 && Cluster.IsRemoved(holder.MemberId))
            return Absent(holder);
        if (ca == CaKind.Unknown || (ca == CaKind.Kept && (holder.IsClient || holder.MemberId == 0)))
            return Dropped;
        bool mayBeUnlisted = MayBeUnlisted(ca);
        if (holder is { MemberId: 0, Generation.Length: 0 })
        {
            // Without a name it stands for no user, and its caller needs a password.
            return (holder.Name.Length == 0 && IsAuthEnabled) || (mayBeUnlisted && (ca == CaKind.Adopted || holder.Name != "root"))
                ? null
                : "the cluster has not issued it; for a certificate that it accepts, run: etcdctl client add NAME";
        }
        return Own?.Has(shown) == true ? null
            : !Exists(holder) ? Absent(holder)
            : List.IsRevoked(holder, shown.Key) ? $"its key {shown.Key} was revoked; a new key comes from: etcdctl client add NAME"
            : List.Allows(holder, shown.Key) || (mayBeUnlisted && holder.Generation.Length > 0) ? null
            : Unlisted(shown);
    }

    /// <summary>Members must be able to elect a leader whatever their state says: a member that was off may know neither the others'
    /// ids nor their keys, and can learn them only from a leader.</summary>
    public string? AtPeerPort(Credential shown, CaKind ca)
    {
        Holder holder = shown.Holder;
        if (holder.MemberId != 0 && Cluster.IsRemoved(holder.MemberId))
            return Absent(holder);
        // An adopted CA may sign for clients and peers alike.
        if (holder.IsClient)
            return "it is the certificate of a client";
        // Also with the id or the CA that its certificate had when the connection began.
        if (Cluster.Members.Any(member => KeysOf(member.Id).Contains(shown.Key)))
            return null;
        if (ca == CaKind.Unknown)
            return Dropped;
        if (!IsCurrent)
            return null;
        // A member that was added by hand learns its id after its first calls, and Go's etcd never puts it into its certificate.
        if (holder.MemberId == 0)
            return Cluster.Members.Any(member => !KeysOf(member.Id).Any()) ? null : "it is not the certificate of a member";
        return !Exists(holder) ? Absent(holder) : KeysOf(holder.MemberId).Any() ? Unlisted(shown) : null;
    }

    // Stored by sharp.3: CAs that have certified keys before there was a list.
    /// <summary>What a CA from before the list has issued is not on it. That excuse ends when its key is reported stolen.</summary>
    public bool MayBeUnlisted(CaKind ca) => ca is CaKind.Early or CaKind.Adopted && List.StolenGeneration == 0;

    private bool Exists(Holder holder) => holder.Generation.Length > 0 ? HasClient(holder) : Cluster.Find(holder.MemberId) is not null;

    private IEnumerable<string> KeysOf(ulong memberId) => List.KeysOf(Holder.Member("", memberId));

    private static string Unlisted(Credential shown) => $"the cluster has not certified its key {shown.Key}; see: etcdctl pki list";

    private string Absent(Holder holder) => holder switch
    {
        { MemberId: not 0 and var id } when Cluster.IsRemoved(id) => $"it belongs to member {id:x}, which was removed from the cluster",
        { MemberId: not 0 and var id } when !IsCurrent =>
            $"it names member {id:x}, which is not in this member's list of members: this member has not caught up yet",
        { MemberId: not 0 and var id } => $"it names member {id:x}, which is not in this member's list of members",
        _ when IsCurrent => "its client was removed; a client that is added again needs its new certificate",
        _ => "this member does not know its client: that was removed, or the member has not caught up yet",
    };
}
