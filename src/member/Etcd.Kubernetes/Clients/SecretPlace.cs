using Etcd.Pki.Managed;

namespace Etcd.Kubernetes.Clients;

/// <summary>Identifies the Secret that has a client's key. It is an entry of the replicated list, so that each leader can tell whether
/// that Secret was deleted or has moved (docs/formats/certificates.md#the-list).</summary>
/// <param name="Namespace">Empty for the pod's own.</param>
/// <param name="ReleaseUid">Of the ConfigMap of clients.</param>
internal sealed record SecretPlace(string Namespace, string ReleaseUid, string Uid)
{
    private const string OwnerPrefix = "secret:";

    /// <summary>A client has none before its first Secret, and two if a change was interrupted.</summary>
    public static SecretPlace[] Of(string client, IssuedList list) =>
    [
        .. list.Of(OwnerPrefix + client).Select(static entry => entry.Value.Split('+')).Where(static parts => parts.Length == 3)
            .Select(static parts => new SecretPlace(parts[0], parts[1], parts[2])),
    ];

    /// <returns>Null for any other kind of entry.</returns>
    public static string? ClientOf(ListEntry entry) =>
        entry.Owner.StartsWith(OwnerPrefix, StringComparison.Ordinal) ? entry.Owner[OwnerPrefix.Length..] : null;

    public ListEntry EntryFor(string client) => new(OwnerPrefix + client, $"{Namespace}+{ReleaseUid}+{Uid}");

    /// <summary>If the whole release was created again, the deletion of a Secret says nothing about its key.</summary>
    public bool ReplacesDeleted(SecretPlace earlier) => earlier.ReleaseUid == ReleaseUid && earlier.Uid != Uid;
}
