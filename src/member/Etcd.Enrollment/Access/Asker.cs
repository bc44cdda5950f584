using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Managed;
using Etcd.Store.Auth;

namespace Etcd.Enrollment.Access;

/// <summary>The administrator who asked for a certificate or an invitation (docs/formats/certificates.md#who-asked).</summary>
/// <param name="Generation">Tells a client from a later one of the same name; empty for a user that is not a client.</param>
/// <param name="Key">Of the certificate with which the user logged in; empty after a login with a password.</param>
public sealed record Asker(string User, string Generation, string Key)
{
    private const string Root = "root";

    /// <summary>The leader of a StatefulSet, which fills the Secrets of declared clients.</summary>
    public static Asker Cluster { get; } = new("", "", "");

    /// <summary>Three fields of an entry of the list.</summary>
    internal string Text => $"{Uri.EscapeDataString(User)}+{Generation}+{Key}";

    /// <param name="shown">The certificate that has proven the user; null for a password.</param>
    public static Asker Of(AuthView auth, string user, X509Certificate2? shown) => new(
        user,
        ClientRole.Of(user, auth.Users.GetValueOrDefault(user)?.Roles ?? [])?.Generation ?? "",
        shown is null ? "" : Credential.Of(shown).Key);

    internal static Asker? Parse(string[] fields) =>
        fields is [var user, var generation, var key] ? new Asker(Uri.UnescapeDataString(user), generation, key) : null;

    /// <summary>Whether the user is gone, has lost the role root, or has lost the client or the key with which it asked.</summary>
    internal bool HasLeft(AuthView auth, IssuedList list) => User is not ("" or Root) && (!auth.HasRole(User, Root)
        || (Generation.Length > 0
            && (!auth.HasRole(User, new ClientRole(User, Generation).Name) || list.IsRevoked(Holder.Client(User, Generation), Key))));
}
