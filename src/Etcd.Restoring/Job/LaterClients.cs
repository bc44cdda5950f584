using System.Text;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Joining;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Restoring.Job;

/// <summary>How the clients have changed since a restored moment.</summary>
/// <param name="Removed">They stay removed.</param>
/// <param name="Added">They are not restored: the operator may be going back to get rid of one.</param>
/// <param name="Checksum">Identifies the changes that were made to the restored users and roles; null if none were needed.</param>
internal sealed record LaterClients(IReadOnlyList<string> Removed, IReadOnlyList<string> Added, uint? Checksum)
{
    /// <summary>Removes the users that the cluster has removed since, and gives the others the keys that they had last.</summary>
    /// <param name="restored">Of a member that has not started yet.</param>
    /// <param name="own">The last set-up of the restored timeline, if the newest is another's. Its removals count too, because a later
    /// timeline may have begun with stale data.</param>
    public static LaterClients Apply(AuthStore restored, ArchivedSetup newest, ArchivedSetup? own)
    {
        AuthView auth = restored.Current;
        ClientRole[] then = [.. auth.Users.Select(static user => ClientRole.Of(user.Key, user.Value.Roles)).OfType<ClientRole>()];
        own ??= newest;
        IEnumerable<ClientRole> ended = then.Where(role => !own.ClientRoles.Contains(role.Name));
        ClientRole[] last = [.. newest.ClientRoles.Select(ClientRole.Parse).OfType<ClientRole>().Except(ended)];
        // The clients of an adopted CA are plain users.
        string[] removed =
            [.. auth.Users.Keys.Except(newest.Users.Intersect(own.Users)).Except(["root"]).Union(NamesOf(then.Except(last)))];
        string[] added = NamesOf(last.Except(then));
        IEnumerable<Permission> lines = auth.Roles.GetValueOrDefault(IssuedList.RoleName)?.KeyPermission ?? [];
        if (removed.Length == 0 && lines.Select(static line => line.Key.ToStringUtf8()).SequenceEqual(newest.List))
            return new LaterClients([], added, Checksum: null);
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
        IEnumerable<string> changes = removed.Order(StringComparer.Ordinal).Concat(NamesOf(then.Except(last))).Concat(newest.List);
        uint checksum = Crc32C.Compute(Encoding.UTF8.GetBytes(string.Join('\n', changes)));
        return new LaterClients([.. removed.Except(added).Order(StringComparer.Ordinal)], added, checksum);
    }

    /// <summary>The users that a later state lacks, and the clients whose certificates it no longer accepts.</summary>
    public static string[] FindRemoved(
        IEnumerable<string> users, IEnumerable<string> roles, IEnumerable<string> laterUsers, IEnumerable<string> laterRoles) =>
        [.. NamesOf(roles.Except(laterRoles).Select(ClientRole.Parse).OfType<ClientRole>()).Union(users.Except(laterUsers))];

    private static string[] NamesOf(IEnumerable<ClientRole> clients) =>
        [.. clients.Select(static role => role.Client).Order(StringComparer.Ordinal)];
}
