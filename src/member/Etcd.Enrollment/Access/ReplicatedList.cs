using Etcd.Pki.Managed;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Enrollment.Access;

/// <summary>Reads and changes the <see cref="IssuedList"/>, with requests that Go's etcd has too.</summary>
/// <remarks>Thread-safe. Each change can be repeated.</remarks>
public sealed class ReplicatedList(IMember member)
{
    private volatile Parsed _last = new(null, new IssuedList([]));

    /// <summary>As far as this member has applied the log.</summary>
    internal IssuedList Current
    {
        get
        {
            AuthView auth = member.Auth.Current;
            StoredRole? role = auth.Roles.GetValueOrDefault(IssuedList.RoleName);
            Parsed last = _last;
            if (!ReferenceEquals(last.Role, role))
                _last = last = new Parsed(role, IssuedList.From(LinesIn(auth)));
            return last.List;
        }
    }

    internal static IEnumerable<ClientRole> ClientsIn(AuthView auth) =>
        auth.Users.Select(static user => ClientRole.Of(user.Key, user.Value.Roles)).OfType<ClientRole>();

    internal static IEnumerable<string> AdministratorsIn(AuthView auth) => auth.Users.Keys.Where(user => auth.HasRole(user, "root"));

    internal static IEnumerable<string> LinesIn(AuthView auth) =>
        auth.Roles.GetValueOrDefault(IssuedList.RoleName)?.KeyPermission.Select(static line => line.Key.ToStringUtf8()) ?? [];

    /// <exception cref="EtcdException">There is no quorum.</exception>
    internal async Task AddAsync(ListEntry entry, CancellationToken cancellationToken)
    {
        if (Current.Has(entry))
            return;
        if (!member.Auth.Current.Roles.ContainsKey(IssuedList.RoleName))
            await ProposeAsync(RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = IssuedList.RoleName }, cancellationToken);
        var grant = new AuthRoleGrantPermissionRequest
        {
            Name = IssuedList.RoleName,
            Perm = new Permission { PermType = Permission.Types.Type.Read, Key = ByteString.CopyFromUtf8(entry.Text) },
        };
        await ProposeAsync(RequestKind.AuthRoleGrantPermission, grant, cancellationToken);
    }

    /// <summary>Makes it the only entry of its owner, who has at least one at every moment.</summary>
    /// <exception cref="EtcdException">There is no quorum.</exception>
    internal async Task SetAsync(ListEntry entry, CancellationToken cancellationToken)
    {
        await AddAsync(entry, cancellationToken);
        await RemoveAsync(Current.Of(entry.Owner).Where(other => other != entry), cancellationToken);
    }

    /// <exception cref="EtcdException">There is no quorum.</exception>
    internal async Task RemoveAsync(IEnumerable<ListEntry> entries, CancellationToken cancellationToken)
    {
        foreach (ListEntry entry in entries.ToArray())
        {
            var revoke = new AuthRoleRevokePermissionRequest { Role = IssuedList.RoleName, Key = ByteString.CopyFromUtf8(entry.Text) };
            await ProposeAsync(RequestKind.AuthRoleRevokePermission, revoke, cancellationToken);
        }
    }

    private async Task ProposeAsync(RequestKind kind, IMessage request, CancellationToken cancellationToken)
    {
        ApplyResult result = await member.ProposeAsync(kind, request.ToByteArray(), Identity.Server, cancellationToken);
        // Another member was faster.
        if (result.Error is { } error && error != EtcdError.RoleAlreadyExists && error != EtcdError.PermissionNotGranted)
            throw new EtcdException(error);
    }

    private sealed record Parsed(StoredRole? Role, IssuedList List);
}
