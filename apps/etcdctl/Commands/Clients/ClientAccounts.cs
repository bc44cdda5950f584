using Etcd.Client;
using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Google.Protobuf;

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
    public async Task<IssuedList?> ReadKeysAsync() =>
        await ReadLinesAsync(IssuedList.RoleName) is { } lines ? IssuedList.From(lines) : null;

    public async Task<ClientAccount?> FindAsync(string name) => await FindAsync(name, await ReadQuotasAsync());

    public async Task<IReadOnlyList<ClientAccount>> ListAsync()
    {
        HashSet<string> withRole = [.. (await OwnRolesAsync()).Select(static role => role.Client)];
        ClientQuota[] quotas = await ReadQuotasAsync();
        var clients = new List<ClientAccount>();
        foreach (string user in (await auth.UserListAsync(cancellationToken)).Users.Where(withRole.Contains))
        {
            if (await FindAsync(user, quotas) is { } client)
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

    /// <summary>Stores a quota, and then removes those that it replaces, so there is no moment without one.</summary>
    /// <param name="wanted">Without figures, it only removes the others.</param>
    public async Task SetQuotaAsync(ClientQuota wanted)
    {
        ClientQuota[] stored = await ReadQuotasAsync();
        if (wanted is not { Bytes: null, Keys: null } && !stored.Contains(wanted))
        {
            await AddRoleAsync(ClientQuota.RoleName);
            await auth.RoleGrantPermissionAsync(
                ClientQuota.RoleName, Permission.Types.Type.Read, KeyRange.One(wanted.Text), cancellationToken);
        }
        await RemoveQuotasAsync(stored.Where(other => other != wanted && other.Owner == wanted.Owner && other.Prefix == wanted.Prefix));
    }

    /// <returns>False if nothing of such a client exists. A user that is not a client stays.</returns>
    public async Task<bool> RemoveAsync(string name)
    {
        if (await RolesOfAsync(name) is { } roles && ClientRole.Of(name, roles) is not null)
            await auth.UserDeleteAsync(name, cancellationToken);
        return await DeleteRolesAsync(name);
    }

    /// <summary>Deletes the client's own roles, and its quotas.</summary>
    /// <returns>Whether there were any roles.</returns>
    public async Task<bool> DeleteRolesAsync(string name)
    {
        ClientRole[] roles = [.. (await OwnRolesAsync()).Where(role => role.Client == name)];
        foreach (ClientRole role in roles)
            await UnlessDoneAsync(auth.RoleDeleteAsync(role.Name, cancellationToken), EtcdError.RoleNotFound);
        await RemoveQuotasAsync((await ReadQuotasAsync()).Where(quota => quota.Owner.Client == name));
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

    private async Task<ClientAccount?> FindAsync(string name, ClientQuota[] quotas)
    {
        IReadOnlyList<string> roles = (await auth.UserGetAsync(name, cancellationToken)).Roles;
        return ClientRole.Of(name, roles) is not { } own ? null : new ClientAccount(
            own, (await auth.RoleGetAsync(own.Name, cancellationToken)).Perm, [.. roles.Where(role => role != own.Name)],
            [.. quotas.Where(quota => quota.Owner == own).OrderBy(static quota => quota.Prefix, StringComparer.Ordinal)]);
    }

    private async Task<ClientQuota[]> ReadQuotasAsync() =>
        [.. (await ReadLinesAsync(ClientQuota.RoleName) ?? []).Select(ClientQuota.Parse).OfType<ClientQuota>()];

    private async Task RemoveQuotasAsync(IEnumerable<ClientQuota> quotas)
    {
        foreach (ClientQuota quota in quotas)
        {
            Task revoke = auth.RoleRevokePermissionAsync(
                ClientQuota.RoleName, ByteString.CopyFromUtf8(quota.Text), ByteString.Empty, cancellationToken);
            await UnlessDoneAsync(revoke, EtcdError.PermissionNotGranted);
        }
    }

    /// <summary>The keys of a role's permissions; null if there is no such role.</summary>
    private async Task<IEnumerable<string>?> ReadLinesAsync(string role) => await HasRoleAsync(role)
        ? (await auth.RoleGetAsync(role, cancellationToken)).Perm.Select(static one => one.Key.ToStringUtf8())
        : null;

    private async Task<bool> HasRoleAsync(string role) => (await auth.RoleListAsync(cancellationToken)).Roles.Contains(role);

    private async Task<IEnumerable<ClientRole>> OwnRolesAsync() =>
        (await auth.RoleListAsync(cancellationToken)).Roles.Select(ClientRole.Parse).OfType<ClientRole>();
}
