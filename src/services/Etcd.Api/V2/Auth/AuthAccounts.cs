using System.Text;
using Etcd.Server;
using Etcd.Store.V2;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.V2.Auth;

/// <summary>Changes of users, roles and the switch, with etcd's rules and refusals.</summary>
/// <remarks>Methods throw <see cref="V2HttpException"/> where a rule forbids it, and <see cref="V2StoreException"/> for what the store refuses
/// beyond that.</remarks>
internal sealed class AuthAccounts(IMember member, AuthDocuments documents)
{
    private const int Conflict = StatusCodes.Status409Conflict, NotFound = StatusCodes.Status404NotFound, BadRequest = StatusCodes.Status400BadRequest, Forbidden = StatusCodes.Status403Forbidden;

    public async ValueTask<V2User> CreateUserAsync(V2User user, CancellationToken cancellationToken)
    {
        user = user.WithRootRole();
        if (user.Password.Length == 0)
            throw Refusal(BadRequest, $"Cannot create user {user.Name} with an empty password");
        user = user with { Password = await HashAsync(user.Password, cancellationToken) };
        Check(await documents.SaveAsync(user, isNew: true, cancellationToken), V2ErrorCode.NodeExists, Conflict, $"User {user.Name} already exists.");
        return user;
    }

    /// <summary>Grants, revokes, or sets a password.</summary>
    public async ValueTask<V2User> UpdateUserAsync(V2User request, CancellationToken cancellationToken)
    {
        V2User old = await documents.FindCurrentUserAsync(request.Name, cancellationToken) ?? throw Refusal(NotFound, $"User {request.Name} does not exist.");
        V2User changed = old.Merge(request);
        if (request.Password.Length > 0)
            changed = changed with { Password = await HashAsync(request.Password, cancellationToken) };
        if (changed == old)
            throw Refusal(BadRequest, "User not updated. Use grant/revoke/password to update the user.");
        Check(await documents.SaveAsync(changed, isNew: false, cancellationToken));
        return changed;
    }

    public async ValueTask DeleteUserAsync(string name, CancellationToken cancellationToken)
    {
        if (documents.IsEnabled && name == V2Role.RootName)
            throw Refusal(Forbidden, "Cannot delete root user while auth is enabled.");
        Check(await documents.DeleteUserAsync(name, cancellationToken), V2ErrorCode.KeyNotFound, NotFound, $"User {name} does not exist");
    }

    public async ValueTask CreateRoleAsync(V2Role role, CancellationToken cancellationToken)
    {
        RefuseRoot(role.Name);
        Check(await documents.SaveAsync(role, isNew: true, cancellationToken), V2ErrorCode.NodeExists, Conflict, $"Role {role.Name} already exists.");
    }

    /// <summary>Grants and revokes rights.</summary>
    public async ValueTask<V2Role> UpdateRoleAsync(V2Role request, CancellationToken cancellationToken)
    {
        RefuseRoot(request.Name);
        V2Role old = await documents.FindCurrentRoleAsync(request.Name, cancellationToken) ?? throw Refusal(NotFound, $"Role {request.Name} does not exist.");
        var changed = new V2Role(old.Name, old.Permissions.With(request.Grant).Without(request.Revoke));
        if (changed == old)
            throw Refusal(BadRequest, "Role not updated. Use grant/revoke to update the role.");
        Check(await documents.SaveAsync(changed, isNew: false, cancellationToken));
        return changed;
    }

    public async ValueTask DeleteRoleAsync(string name, CancellationToken cancellationToken)
    {
        RefuseRoot(name);
        Check(await documents.DeleteRoleAsync(name, cancellationToken), V2ErrorCode.KeyNotFound, NotFound, $"Role {name} doesn't exist.");
    }

    public async ValueTask EnableAsync(CancellationToken cancellationToken)
    {
        if (documents.IsEnabled)
            throw Refusal(Conflict, "already enabled");
        if (await documents.FindCurrentUserAsync(V2Role.RootName, cancellationToken) is null)
            throw Refusal(Conflict, "No root user available, please create one");
        if (await documents.FindCurrentRoleAsync(V2Role.GuestName, cancellationToken) is null)
            await CreateRoleAsync(V2Role.Guest, cancellationToken);
        Check(await documents.SwitchAsync(on: true, cancellationToken));
    }

    public async ValueTask DisableAsync(CancellationToken cancellationToken)
    {
        if (!documents.IsEnabled)
            throw Refusal(Conflict, "already disabled");
        Check(await documents.SwitchAsync(on: false, cancellationToken));
    }

    private async ValueTask<string> HashAsync(string password, CancellationToken cancellationToken) =>
        Encoding.ASCII.GetString(Convert.FromBase64String(await member.HashPasswordAsync(password, cancellationToken)));

    private static void RefuseRoot(string role)
    {
        if (role == V2Role.RootName)
            throw Refusal(Forbidden, $"Cannot modify role {role}: is root role.");
    }

    private static void Check(V2Error? refusal, V2ErrorCode expected = default, int status = 0, string message = "")
    {
        if (refusal is not null)
            throw refusal.Code == expected ? Refusal(status, message) : new V2StoreException(refusal);
    }

    private static V2HttpException Refusal(int status, string message) => new(status, "auth: " + message);
}
