using Etcd.Client;
using Etcd.Pki.Managed;
using Etcd.Protocol.Errors;

namespace Etcdctl.Commands.Clients;

/// <summary>Makes and deletes the users and roles of clients, with etcd's own calls. Each method can be repeated after a failure.</summary>
internal sealed class ClientAccounts(AuthClient auth, CancellationToken cancellationToken)
{
    /// <summary>Null if there is no such user.</summary>
    public async Task<IReadOnlyList<string>?> RolesOfAsync(string user)
    {
        // Not UserGet alone: the audit log would show a rejected call for each new client.
        return (await auth.UserListAsync(cancellationToken)).Users.Contains(user)
            ? (await auth.UserGetAsync(user, cancellationToken)).Roles
            : null;
    }

    /// <summary>Null if the cluster keeps no list of certified keys.</summary>
    public async Task<IssuedList?> ReadKeysAsync() => (await auth.RoleListAsync(cancellationToken)).Roles.Contains(IssuedList.RoleName)
        ? IssuedList.From((await auth.RoleGetAsync(IssuedList.RoleName, cancellationToken)).Perm
            .Select(static one => one.Key.ToStringUtf8()))
        : null;

    public async Task<ClientAccount?> FindAsync(string name)
    {
        IReadOnlyList<string> roles = (await auth.UserGetAsync(name, cancellationToken)).Roles;
        return ClientRole.Of(name, roles) is not { } own ? null
            : new ClientAccount(own, (await auth.RoleGetAsync(own.Name, cancellationToken)).Perm,
                [.. roles.Where(role => role != own.Name)]);
    }

    public async Task<IReadOnlyList<ClientAccount>> ListAsync()
    {
        HashSet<string> withRole = [.. (await OwnRolesAsync()).Select(static role => role.Client)];
        var clients = new List<ClientAccount>();
        foreach (string user in (await auth.UserListAsync(cancellationToken)).Users.Where(withRole.Contains))
        {
            if (await FindAsync(user) is { } client)
                clients.Add(client);
        }
        return clients;
    }

    /// <summary>Begins a new generation of a name, without permissions.</summary>
    public async Task<ClientRole> CreateAsync(string name, bool hasUser)
    {
        // A role that was left behind may be that of a removed client, whose certificates it would revive.
        await DeleteRolesAsync(name);
        var role = ClientRole.NewFor(name);
        await auth.RoleAddAsync(role.Name, cancellationToken);
        if (!hasUser)
            await auth.UserAddAsync(name, password: null, cancellationToken);
        await auth.UserGrantRoleAsync(name, role.Name, cancellationToken);
        return role;
    }

    /// <summary>Adds a role without permissions, unless it exists.</summary>
    public async Task AddRoleAsync(string role)
    {
        if (!await HasRoleAsync(role))
            await UnlessDoneAsync(auth.RoleAddAsync(role, cancellationToken), EtcdError.RoleAlreadyExists);
    }

    /// <returns>False if nothing of such a client exists. A user that is not a client stays.</returns>
    public async Task<bool> RemoveAsync(string name)
    {
        if (await RolesOfAsync(name) is { } roles && ClientRole.Of(name, roles) is not null)
            await auth.UserDeleteAsync(name, cancellationToken);
        return await DeleteRolesAsync(name);
    }

    /// <returns>Whether there were any.</returns>
    public async Task<bool> DeleteRolesAsync(string name)
    {
        ClientRole[] roles = [.. (await OwnRolesAsync()).Where(role => role.Client == name)];
        foreach (ClientRole role in roles)
            await UnlessDoneAsync(auth.RoleDeleteAsync(role.Name, cancellationToken), EtcdError.RoleNotFound);
        return roles.Length > 0;
    }

    private static async Task UnlessDoneAsync(Task change, EtcdError whenDone)
    {
        try
        {
            await change;
        }
        catch (EtcdClientException failure) when (failure.Is(whenDone))
        {
            // Another command was faster.
        }
    }

    private async Task<bool> HasRoleAsync(string role) => (await auth.RoleListAsync(cancellationToken)).Roles.Contains(role);

    private async Task<IEnumerable<ClientRole>> OwnRolesAsync() =>
        (await auth.RoleListAsync(cancellationToken)).Roles.Select(ClientRole.Parse).OfType<ClientRole>();
}
