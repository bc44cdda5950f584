using Etcd.Protocol.Wire;

namespace Etcd.Audit.Records;

/// <summary>All verbs, each with the fields of its request that may be recorded (docs/formats/audit.md#verbs).</summary>
public static class Verbs
{
    // First, because the initializers below add to it.
    private static readonly List<Verb> s_all = [];

    public static IReadOnlyList<Verb> All => s_all;

    public static Verb Get { get; } = OnKeys("get", VerbKind.Read, RequestOpKind.Range);

    public static Verb Put { get; } = OnKeys("put", VerbKind.Change, RequestOpKind.Put).Doing(Get);

    public static Verb Delete { get; } = OnKeys("delete", VerbKind.Change, RequestOpKind.DeleteRange).Doing(Get);

    public static Verb Txn { get; } = OnKeys("txn", VerbKind.Change, RequestOpKind.Txn).Doing(Get, Put, Delete);

    /// <summary>A transaction whose branches hold only ranges.</summary>
    public static Verb ReadOnlyTxn { get; } = OnKeys("txn.read", VerbKind.Read, RequestOpKind.Txn).Doing(Get);

    /// <summary>A read of earlier versions, from the store or the archive.</summary>
    public static Verb History { get; } = OnKeys("history", VerbKind.Read, RequestOpKind.Range).Doing(Get);

    /// <summary>One create request of a watch stream.</summary>
    public static Verb Watch { get; } = Read("watch", new RequestField(1, FieldKind.Range) { Inside = 1, Use = KeyUse.Watch });

    /// <summary>The end of the stream that carried them.</summary>
    public static Verb WatchStream { get; } = Probe("watch.stream");

    public static Verb Compact { get; } = Change("compact", new RequestField(1, FieldKind.Number, Detail.Revision));

    public static Verb LeaseGrant { get; } = Change("lease.grant", Lease(2), new(1, FieldKind.Number, Detail.Ttl));

    public static Verb LeaseRevoke { get; } = Change("lease.revoke", Lease(1)).Doing(Delete);

    public static Verb LeaseExpire { get; } = Change("lease.expire", Lease(1)).Doing(Delete);

    public static Verb LeaseKeepAlive { get; } = Probe("lease.keep-alive", Lease(1));

    public static Verb LeaseGet { get; } = Read("lease.get", Lease(1)).Doing(Get);

    public static Verb LeaseList { get; } = Read("lease.list");

    public static Verb MemberAdd { get; } = Change("member.add", PeerUrls(1), Choice(2, Detail.Type, "voter", "learner"));

    public static Verb MemberRemove { get; } = Change("member.remove", Member(1));

    public static Verb MemberUpdate { get; } = Change("member.update", Member(1), PeerUrls(2));

    public static Verb MemberPromote { get; } = Change("member.promote", Member(1));

    public static Verb MemberInvite { get; } = Change("member.invite", new(1, FieldKind.Text, Detail.Name), Member(3));

    public static Verb InvitationWithdraw { get; } = Change("invitation.withdraw", [new(1, FieldKind.Text, Detail.Name)]);

    /// <summary>The invitations of former administrators are withdrawn.</summary>
    public static Verb InvitationReview { get; } = Change("invitation.review", User(1));

    /// <summary>A token is used, at the peer port.</summary>
    public static Verb MemberJoin { get; } = Change("member.join");

    public static Verb MemberList { get; } = Read("member.list");

    public static Verb AlarmList { get; } = Probe("alarm.list");

    public static Verb AlarmChange { get; } = Change(
        "alarm.change", Choice(1, Detail.Action, "get", "raise", "disarm"), Member(2),
        Choice(3, Detail.Type, "NONE", "NOSPACE", "CORRUPT"));

    public static Verb Status { get; } = Probe("status");

    public static Verb Defragment { get; } = Change("defragment");

    public static Verb RotateEncryptionKey { get; } = Change("encryption.rotate");

    public static Verb Unfence { get; } = Change("archive.unfence");

    public static Verb IssueCertificate { get; } = Change("certificate.issue", User(1));

    public static Verb RenewCertificate { get; } = Change("certificate.renew");

    public static Verb RevokeCertificate { get; } = Change("certificate.revoke", User(1), new(2, FieldKind.Text, Detail.Name));

    public static Verb ListCertificates { get; } = Read("certificate.list");

    /// <summary>One round of <c>etcdctl pki rotate</c>.</summary>
    public static Verb RotateCas { get; } = Change("ca.rotate");

    public static Verb Hash { get; } = Read("hash");

    public static Verb Usage { get; } = Read("du", Name(1));

    /// <summary>It changes nothing, but hands out everything, so it is recorded like a change.</summary>
    public static Verb Snapshot { get; } = Change("snapshot").Doing(Get);

    public static Verb MoveLeader { get; } = Change("move-leader", Member(1));

    public static Verb Downgrade { get; } =
        Change("downgrade", Choice(1, Detail.Action, "validate", "enable", "cancel"), new(2, FieldKind.Text, Detail.Version));

    public static Verb Login { get; } = Read("login", User(1));

    public static Verb AuthEnable { get; } = Change("auth.enable");

    public static Verb AuthDisable { get; } = Change("auth.disable");

    public static Verb UserAdd { get; } = Change("user.add", User(1));

    public static Verb UserDelete { get; } = Change("user.delete", User(1));

    public static Verb UserChangePassword { get; } = Change("user.change-password", User(1));

    public static Verb UserGrantRole { get; } = Change("user.grant-role", User(1), Role(2));

    public static Verb UserRevokeRole { get; } = Change("user.revoke-role", User(1), Role(2));

    public static Verb UserGet { get; } = Read("user.get", User(1));

    public static Verb UserList { get; } = Read("user.list");

    public static Verb RoleAdd { get; } = Change("role.add", Role(1));

    public static Verb RoleDelete { get; } = Change("role.delete", Role(1));

    public static Verb RoleGrantPermission { get; } = Change(
        "role.grant-permission",
        Role(1),
        Choice(1, Detail.Type, "read", "write", "readwrite") with { Inside = 2 },
        new(2, FieldKind.Range) { Inside = 2, Use = KeyUse.Permission });

    public static Verb RoleRevokePermission { get; } =
        Change("role.revoke-permission", Role(1), new(2, FieldKind.Range) { Use = KeyUse.Permission });

    public static Verb RoleGet { get; } = Read("role.get", Role(1));

    public static Verb RoleList { get; } = Read("role.list");

    public static Verb Lock { get; } = Change("lock", Name(1), Lease(2)).Implying(Get, Put).OnFolders();

    public static Verb Unlock { get; } = Change("unlock", Name(1)).Implying(Delete);

    public static Verb Campaign { get; } = Change("election.campaign", Name(1), Lease(2)).Implying(Get, Put).OnFolders();

    public static Verb Proclaim { get; } = Change("election.proclaim", Name(2) with { Inside = 1 }).Implying(Put);

    public static Verb Resign { get; } = Change("election.resign", Name(2) with { Inside = 1 }).Implying(Delete);

    public static Verb ElectionGet { get; } = Read("election.get", Name(1)).Implying(Get, Watch).OnFolders();

    public static Verb V2Get { get; } = Read("v2.get").Doing(Get).OnFolders();

    public static Verb V2Watch { get; } = Read("v2.watch").Doing(Watch).OnFolders();

    /// <summary>Its response has the previous value, as has that of a deletion.</summary>
    public static Verb V2Set { get; } = Change("v2.set").Doing(Put, Delete).Implying(Get);

    public static Verb V2Delete { get; } = Change("v2.delete").Doing(Delete).Implying(Get).OnFolders();

    public static Verb V2Expire { get; } = Change("v2.expire").Doing(Delete);

    public static Verb V2AuthGet { get; } = Read("v2.auth.get");

    public static Verb V2AuthSet { get; } = Change("v2.auth.set");

    public static Verb V2AuthDelete { get; } = Change("v2.auth.delete");

    public static Verb Health { get; } = Probe("health");

    public static Verb Metrics { get; } = Probe("metrics");

    public static Verb Debug { get; } = Read("debug");

    public static Verb Console { get; } = Read("console");

    /// <summary>A request to the JSON gateway that did not become a call of a method.</summary>
    public static Verb Gateway { get; } = Probe("gateway");

    /// <summary>The verbs that an operator means by a name, a pattern such as <c>lease.*</c>, <c>changes</c> or <c>reads</c>.</summary>
    /// <exception cref="FormatException">There is none.</exception>
    public static Verb[] Named(string name)
    {
        Verb[] verbs =
        [
            .. All.Where(verb => name switch
            {
                "changes" => verb.Kind == VerbKind.Change,
                "reads" => verb.Kind == VerbKind.Read,
                [.. var start, '*'] => verb.Name.StartsWith(start, StringComparison.Ordinal),
                _ => verb.Name == name,
            }),
        ];
        return verbs.Length > 0 ? verbs : throw new FormatException(
            $"unknown verb '{name}'; write changes, reads, a pattern such as lease.*, or one of {string.Join(", ", All)}");
    }

    private static Verb Read(string name, params RequestField[] fields) => Add(new Verb(name, VerbKind.Read, fields));

    private static Verb Change(string name, params RequestField[] fields) => Add(new Verb(name, VerbKind.Change, fields));

    private static Verb Probe(string name, params RequestField[] fields) => Add(new Verb(name, VerbKind.Probe, fields));

    private static Verb OnKeys(string name, VerbKind kind, RequestOpKind operation) => Add(new Verb(name, kind) { Operation = operation });

    private static Verb Add(Verb verb)
    {
        s_all.Add(verb);
        return verb;
    }

    private static Verb Doing(this Verb verb, params Verb[] operations)
    {
        verb.Operations = operations;
        return verb;
    }

    private static Verb Implying(this Verb verb, params Verb[] operations)
    {
        verb.Implied = operations;
        return verb.Doing([.. verb.Operations, .. operations]);
    }

    private static Verb OnFolders(this Verb verb)
    {
        verb.HasFolders = true;
        return verb;
    }

    private static RequestField User(int number) => new(number, FieldKind.Text, Detail.User);

    private static RequestField Role(int number) => new(number, FieldKind.Text, Detail.Role);

    private static RequestField Lease(int number) => new(number, FieldKind.Id, Detail.Lease);

    private static RequestField Member(int number) => new(number, FieldKind.Id, Detail.Member);

    private static RequestField PeerUrls(int number) => new(number, FieldKind.Urls, Detail.PeerUrls);

    private static RequestField Name(int number) => new(number, FieldKind.Key) { Use = KeyUse.Name };

    private static RequestField Choice(int number, Detail detail, params string[] names) =>
        new(number, FieldKind.Choice, detail) { Names = names };
}
