using Etcd.Enrollment.Access;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Joining;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Enrollment.Archiving;

/// <summary>How the clients have changed since a restored moment.</summary>
/// <param name="Removed">They stay removed.</param>
/// <param name="Added">They are not restored: the operator may be going back to get rid of one.</param>
internal sealed record LaterClients(IReadOnlyList<string> Removed, IReadOnlyList<string> Added)
{
    /// <summary>Removes the users that the cluster has removed since, and gives the others the keys that they had last.</summary>
    /// <param name="restored">Of a member that has not started yet.</param>
    public static LaterClients Apply(AuthStore restored, ArchivedSetup newest)
    {
        ClientRole[] then = [.. ReplicatedList.ClientsIn(restored.Current)];
        ClientRole[] last = [.. newest.ClientRoles.Select(ClientRole.Parse).OfType<ClientRole>()];
        // The clients of an adopted CA are plain users.
        string[] removed = [.. restored.Current.Users.Keys.Except(newest.Users).Except(["root"]).Union(NamesOf(then.Except(last)))];
        foreach (string user in removed)
            restored.DeleteUser(user);
        foreach (ClientRole role in then.Except(last))
            restored.DeleteRole(role.Name);
        // The first leader removes the lines of members and clients that do not exist.
        restored.DeleteRole(IssuedList.RoleName);
        restored.AddRole(IssuedList.RoleName);
        foreach (string line in newest.List)
        {
            restored.GrantPermission(
                IssuedList.RoleName, new Permission { PermType = Permission.Types.Type.Read, Key = ByteString.CopyFromUtf8(line) });
        }
        string[] added = NamesOf(last.Except(then));
        return new LaterClients([.. removed.Except(added).Order(StringComparer.Ordinal)], added);
    }

    private static string[] NamesOf(IEnumerable<ClientRole> clients) =>
        [.. clients.Select(static role => role.Client).Order(StringComparer.Ordinal)];
}
