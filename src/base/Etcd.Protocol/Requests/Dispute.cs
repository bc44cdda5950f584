namespace Etcd.Protocol.Requests;

/// <summary>A kind of request that some releases of Go's etcd apply differently from this server. Sent through such a member, it makes
/// the members differ (docs/adr/0080-one-entry-one-result.md).</summary>
/// <param name="Id">Stays the same for scripts.</param>
/// <param name="Request">Describes the requests, for an operator.</param>
/// <param name="AgreedFrom">The first release of each minor version that agrees with this server. All after the last one agree too.</param>
public sealed record Dispute(string Id, string Request, IReadOnlyList<Version> AgreedFrom)
{
    public static readonly Dispute NestedRights = new(
        "nested-rights", "a nested transaction on keys for which its user has no right", [new(3, 4, 42), new(3, 5, 28), new(3, 6, 9)])
    { NeedsAuthentication = true };

    public static readonly Dispute PutRights = new(
        "put-rights",
        "a put in a transaction, with prev_kv by a user who may not read, or on a lease with keys that the user may not write",
        [new(3, 4, 44), new(3, 5, 30), new(3, 6, 11)])
    { NeedsAuthentication = true };

    public static readonly Dispute RightsUnderAlarm = new(
        "rights-under-alarm", "a change for which its caller has no right, during an alarm", [new(3, 6, 0)])
    { NeedsAuthentication = true };

    public static readonly Dispute ReversedRange = new(
        "reversed-range", "a writing transaction with a range that ends before its key, by a user other than root", [])
    { NeedsAuthentication = true };

    public static readonly Dispute OldRootToken = new(
        "old-root-token", "a lease that root revokes with a token from before a change of users or roles", [new(3, 4, 27), new(3, 5, 10)])
    { NeedsAuthentication = true };

    public static readonly Dispute NestedCost = new(
        "nested-cost", "a put in a nested transaction, during a NOSPACE alarm", [new(3, 5, 33), new(3, 6, 14), new(3, 7, 1)]);

    public static readonly Dispute TwoAlarms = new(
        "two-alarms", "a write while one alarm lasts, after another kind was raised or cleared", [new(3, 6, 0)]);

    public static readonly Dispute FailedRead = new(
        "failed-read", "a writing transaction that reads at a compacted or future revision", [new(3, 7, 0)]);

    public static readonly Dispute PermissionRange = new(
        "permission-range", "a permission without a key, or for an empty or reversed range", [new(3, 4, 25), new(3, 5, 8)]);

    public static readonly Dispute Password = new("password", "an empty password, or a hashedPassword", [new(3, 5, 0)]);

    public static readonly Dispute Name = new("name", "a user or role whose name is not UTF-8", [new(3, 7, 0)]);

    public static readonly Dispute LargeRole = new(
        "large-role", "a grant that changes one of several permissions with the same key, in a role with more than twelve", []);

    public static readonly Dispute LearnerUpdate = new("learner-update", "a change of a learner's peer URLs", []);

    public static readonly Dispute V2Directory = new("v2-directory", "a new TTL for a v2 directory", [new(3, 6, 0)])
    { DiffersFrom = new(3, 5, 0) };

    public static readonly Dispute V2Bytes = new("v2-bytes", "a v2 key, or a prevValue, that is not UTF-8", [new(3, 6, 0)]);

    public static IReadOnlyList<Dispute> All { get; } =
    [
        NestedRights, PutRights, RightsUnderAlarm, ReversedRange, OldRootToken, NestedCost, TwoAlarms, FailedRead, PermissionRange,
        Password, Name, LargeRole, LearnerUpdate, V2Directory, V2Bytes,
    ];

    /// <summary>It happens only while authentication is on.</summary>
    public bool NeedsAuthentication { get; private init; }

    /// <summary>Earlier releases agree.</summary>
    private Version DiffersFrom { get; init; } = new();

    public bool Concerns(Version release) =>
        release >= DiffersFrom && (AgreedFrom is not [.., var last] || release < (FindPatch(release) ?? last));

    /// <summary>Whether it concerns some release of the minor version 3.<paramref name="minor"/>, or of a later one.</summary>
    public bool MayConcernFrom(int minor) =>
        AgreedFrom is not [.., var last] || minor < last.Minor || (minor == last.Minor && last.Build > 0);

    /// <summary>The first release of the same minor version that agrees; null if the list has none.</summary>
    public Version? FindPatch(Version release) => AgreedFrom.FirstOrDefault(each => each.Minor == release.Minor);
}
