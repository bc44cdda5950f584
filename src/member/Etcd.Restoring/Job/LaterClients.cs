using System.Text;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Restoring.Job;

/// <summary>How the clients have changed since a restored moment.</summary>
/// <param name="Removed">They stay removed.</param>
/// <param name="Added">They are not restored: the operator may be going back to get rid of one.</param>
/// <param name="Checksum">Identifies the changes that were made to the restored users and roles; null if none were needed.</param>
internal sealed record LaterClients(IReadOnlyList<string> Removed, IReadOnlyList<string> Added, uint? Checksum)
{
    /// <summary>The users that have lost the role root since. They do not get it back.</summary>
    public IReadOnlyList<string> Demoted { get; private init; } = [];

    /// <summary>The users whose password has changed since. They keep the later one.</summary>
    public IReadOnlyList<string> WithLaterPassword { get; private init; } = [];

    /// <summary>The users whose password differs between two timelines. They have none, because either may be a former one.</summary>
    public IReadOnlyList<string> WithoutPassword { get; private init; } = [];

    /// <summary>Removes the users that the cluster has removed since, and gives the others their last keys and passwords.</summary>
    /// <param name="restored">Of a member that has not started yet.</param>
    /// <param name="own">The last set-up of the restored timeline; null unless it is from after the restored moment.</param>
    /// <param name="successor">The newest set-up, if it is of a later timeline. That timeline may have begun with stale data, so
    /// what <paramref name="own"/> has ended stays ended.</param>
    /// <returns>Null if there is neither set-up.</returns>
    public static LaterClients? Apply(AuthStore restored, ArchivedSetup? own, ArchivedSetup? successor)
    {
        if ((successor ?? own) is not { } newest)
            return null;
        AuthView auth = restored.Current;
        ClientRole[] then = [.. auth.Users.Select(static user => ClientRole.Of(user.Key, user.Value.Roles)).OfType<ClientRole>()];
        (string User, ByteString? Hash)[] passwords = [.. FindPasswords(auth, own, successor)];
        own ??= newest;
        IEnumerable<ClientRole> ended = then.Where(role => !own.ClientRoles.Contains(role.Name));
        ClientRole[] last = [.. newest.ClientRoles.Select(ClientRole.Parse).OfType<ClientRole>().Except(ended)];
        // The clients of an adopted CA are plain users.
        string[] removed =
            [.. auth.Users.Keys.Except(newest.Users.Intersect(own.Users)).Except(["root"]).Union(NamesOf(then.Except(last)))];
        string[] added = NamesOf(last.Except(then));
        IEnumerable<Permission> lines = auth.Roles.GetValueOrDefault(IssuedList.RoleName)?.KeyPermission ?? [];
        string[] administrators = [.. auth.Users.Keys.Except(removed).Where(user => auth.HasRole(user, "root"))];
        string[] demoted = [.. FindDemoted(administrators, newest.Administrators).Union(FindDemoted(administrators, own.Administrators))];
        string[] list = [.. newest.List.Union(
            IssuedList.From(own.List).Revocations.Select(static one => IssuedList.RevocationOf(one.Client, one.Key).Text))];
        passwords = [.. passwords.ExceptBy(removed, static one => one.User)];
        if (removed.Length + demoted.Length + passwords.Length == 0
            && lines.Select(static line => line.Key.ToStringUtf8()).SequenceEqual(list))
            return new LaterClients([], added, Checksum: null);
        foreach (string user in removed)
            restored.DeleteUser(user);
        foreach (string user in demoted)
            restored.RevokeRole(user, "root");
        foreach ((string user, ByteString? hash) in passwords)
            restored.ChangePassword(new AuthUserChangePasswordRequest { Name = user, HashedPassword = hash?.ToBase64() ?? "" }, salt: []);
        foreach (ClientRole role in then.Except(last))
            restored.DeleteRole(role.Name);
        // The first leader removes the lines of members and clients that do not exist.
        restored.DeleteRole(IssuedList.RoleName);
        restored.AddRole(IssuedList.RoleName);
        foreach (string line in list)
        {
            restored.GrantPermission(
                IssuedList.RoleName, new Permission { PermType = Permission.Types.Type.Read, Key = ByteString.CopyFromUtf8(line) });
        }
        IEnumerable<string> changes =
        [
            .. removed.Order(StringComparer.Ordinal), .. NamesOf(then.Except(last)), .. list, .. demoted,
            .. passwords.Select(static one => $"{one.User} {one.Hash?.ToBase64()}"),
        ];
        uint checksum = Crc32C.Compute(Encoding.UTF8.GetBytes(string.Join('\n', changes)));
        return new LaterClients([.. removed.Except(added).Order(StringComparer.Ordinal)], added, checksum)
        {
            Demoted = demoted,
            WithLaterPassword = [.. passwords.Where(static one => one.Hash is not null).Select(static one => one.User)],
            WithoutPassword = [.. passwords.Where(static one => one.Hash is null).Select(static one => one.User)],
        };
    }

    /// <summary>The users that a later state lacks, and the clients whose certificates it no longer accepts.</summary>
    public static string[] FindRemoved(
        IEnumerable<string> users, IEnumerable<string> roles, IEnumerable<string> laterUsers, IEnumerable<string> laterRoles) =>
        [.. NamesOf(roles.Except(laterRoles).Select(ClientRole.Parse).OfType<ClientRole>()).Union(users.Except(laterUsers))];

    /// <summary>The commands that end again what a later state has ended, for users that it still has.</summary>
    public static string[] FindRevocations(
        (IEnumerable<string> Administrators, IEnumerable<string> Roles, IEnumerable<string> List) restored,
        (IReadOnlyList<string> Administrators, IEnumerable<string> Users, IEnumerable<string> List) later) =>
    [
        .. FindDemoted(restored.Administrators.Intersect(later.Users), later.Administrators)
            .Select(static user => ShellLine.Of($"etcdctl user revoke-role {user:operand} root")),
        .. IssuedList.From(later.List).Revocations.Except(IssuedList.From(restored.List).Revocations)
            .Where(one => restored.Roles.Contains(new ClientRole(one.Client.Name, one.Client.Generation).Name))
            .Select(static one => ShellLine.Of($"etcdctl client revoke {one.Client.Name} {one.Key}")),
    ];

    /// <summary>The commands that replace each restored password that a later state no longer accepts.</summary>
    public static string[] FindFormerPasswords(
        IEnumerable<KeyValuePair<string, ByteString>> restored, IReadOnlyDictionary<string, ByteString> later) =>
    [
        .. restored.Where(one => !one.Value.IsEmpty && later.GetValueOrDefault(one.Key, one.Value) != one.Value)
            .Select(static one => SetPassword(one.Key)).Order(StringComparer.Ordinal),
    ];

    public static string SetPassword(string user) => ShellLine.Of($"etcdctl user passwd {user:operand}");

    /// <summary>Finds the last password of each user for whom it is not the restored one. A hash has no time, so a later timeline's
    /// hash that the restored timeline is not known to have had may be newer or older.</summary>
    /// <returns>The hash is null in that case.</returns>
    private static IEnumerable<(string User, ByteString? Hash)> FindPasswords(AuthView auth, ArchivedSetup? own, ArchivedSetup? successor)
    {
        foreach ((string name, User user) in auth.Users.Where(static user => user.Value.Options is not { NoPassword: true }))
        {
            // Stored by sharp.7: a set-up without hashes.
            ByteString last = own?.PasswordHashes.GetValueOrDefault(name) ?? user.Password;
            ByteString other = successor?.PasswordHashes.GetValueOrDefault(name) ?? last;
            if (other != last && other != user.Password)
                yield return (name, null);
            else if (last != user.Password)
                yield return (name, last);
        }
    }

    /// <param name="later">Empty if it is not known.</param>
    private static IEnumerable<string> FindDemoted(IEnumerable<string> administrators, IReadOnlyList<string> later) =>
        // Stored by sharp.7: a set-up that lists no administrators.
        later.Count == 0 ? [] : administrators.Except(later).Except(["root"]);

    private static string[] NamesOf(IEnumerable<ClientRole> clients) =>
        [.. clients.Select(static role => role.Client).Order(StringComparer.Ordinal)];
}
