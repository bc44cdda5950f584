using System.Buffers.Binary;
using System.Text;
using Etcd.Cryptography;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Store.Apply;

/// <summary>Applies the requests of the Auth service.</summary>
internal sealed class AuthRequests(AuthStore auth)
{
    /// <summary>Refuses callers who may not make the request; done before anything else is looked at.</summary>
    public static EtcdError? CheckCaller(AuthView auth, Identity identity, RequestKind kind) => kind switch
    {
        RequestKind.AuthEnable or RequestKind.AuthDisable
            or RequestKind.AuthUserAdd or RequestKind.AuthUserDelete or RequestKind.AuthUserChangePassword or RequestKind.AuthUserGrantRole or RequestKind.AuthUserRevokeRole
            or RequestKind.AuthRoleAdd or RequestKind.AuthRoleDelete or RequestKind.AuthRoleGrantPermission or RequestKind.AuthRoleRevokePermission
            or RequestKind.AuthUserList or RequestKind.AuthRoleList => auth.CheckAdmin(identity),
        _ => null,
    };

    /// <param name="requestId">With <paramref name="index"/> the seed of a salt that is the same on every member.</param>
    /// <param name="index">Of the entry.</param>
    /// <param name="body">Response fields that follow the header.</param>
    public EtcdError? Apply(RequestKind kind, ReadOnlySpan<byte> request, Identity identity, ulong requestId, ulong index, out ReadOnlyMemory<byte> body)
    {
        body = default;
        switch (kind)
        {
            case RequestKind.AuthEnable:
                return auth.Enable();
            case RequestKind.AuthDisable:
                auth.Disable();
                return null;
            case RequestKind.AuthStatus:
                body = new AuthStatusResponse { Enabled = auth.Current.Enabled, AuthRevision = auth.Current.Revision }.ToByteArray();
                return null;
            case RequestKind.Authenticate:
                EtcdError? refusal = auth.Authenticate(InternalAuthenticateRequest.Parser.ParseFrom(request), index, out string token);
                body = new AuthenticateResponse { Token = token }.ToByteArray();
                return refusal;
            case RequestKind.AuthUserAdd:
                AuthUserAddRequest added = AuthUserAddRequest.Parser.ParseFrom(request);
                return auth.AddUser(added, Salt(added.Name, requestId, index));
            case RequestKind.AuthUserDelete:
                return auth.DeleteUser(AuthUserDeleteRequest.Parser.ParseFrom(request).Name);
            case RequestKind.AuthUserGet:
                return GetUser(AuthUserGetRequest.Parser.ParseFrom(request).Name, identity, out body);
            case RequestKind.AuthUserChangePassword:
                AuthUserChangePasswordRequest changed = AuthUserChangePasswordRequest.Parser.ParseFrom(request);
                return auth.ChangePassword(changed, Salt(changed.Name, requestId, index));
            case RequestKind.AuthUserGrantRole:
                AuthUserGrantRoleRequest granted = AuthUserGrantRoleRequest.Parser.ParseFrom(request);
                return auth.GrantRole(granted.User, granted.Role);
            case RequestKind.AuthUserRevokeRole:
                AuthUserRevokeRoleRequest revoked = AuthUserRevokeRoleRequest.Parser.ParseFrom(request);
                return auth.RevokeRole(revoked.Name, revoked.Role);
            case RequestKind.AuthUserList:
                body = new AuthUserListResponse { Users = { auth.Current.Users.Keys } }.ToByteArray();
                return null;
            default:
                return ApplyRole(kind, request, identity, out body);
        }
    }

    private EtcdError? ApplyRole(RequestKind kind, ReadOnlySpan<byte> request, Identity identity, out ReadOnlyMemory<byte> body)
    {
        body = default;
        switch (kind)
        {
            case RequestKind.AuthRoleList:
                body = new AuthRoleListResponse { Roles = { auth.Current.Roles.Keys } }.ToByteArray();
                return null;
            case RequestKind.AuthRoleAdd:
                return auth.AddRole(AuthRoleAddRequest.Parser.ParseFrom(request).Name);
            case RequestKind.AuthRoleDelete:
                return auth.DeleteRole(AuthRoleDeleteRequest.Parser.ParseFrom(request).Role);
            case RequestKind.AuthRoleGet:
                return GetRole(AuthRoleGetRequest.Parser.ParseFrom(request).Role, identity, out body);
            case RequestKind.AuthRoleGrantPermission:
                AuthRoleGrantPermissionRequest granted = AuthRoleGrantPermissionRequest.Parser.ParseFrom(request);
                return auth.GrantPermission(granted.Name, granted.Perm);
            default:
                AuthRoleRevokePermissionRequest revoked = AuthRoleRevokePermissionRequest.Parser.ParseFrom(request);
                return auth.RevokePermission(revoked.Role, revoked.Key, revoked.RangeEnd);
        }
    }

    private EtcdError? GetUser(string name, Identity identity, out ReadOnlyMemory<byte> body)
    {
        body = default;
        if (name != identity.UserName && auth.Current.CheckAdmin(identity) is { } refusal)
            return refusal;
        if (!auth.Current.Users.TryGetValue(name, out User? user))
            return EtcdError.UserNotFound;
        body = new AuthUserGetResponse { Roles = { user.Roles } }.ToByteArray();
        return null;
    }

    private EtcdError? GetRole(string name, Identity identity, out ReadOnlyMemory<byte> body)
    {
        body = default;
        if (auth.Current.CheckAdmin(identity) is { } refusal && !auth.Current.HasRole(identity.UserName, name))
            return refusal;
        EtcdError? missing = auth.GetRole(name, out IReadOnlyList<Permission> permissions);
        body = new AuthRoleGetResponse { Perm = { permissions } }.ToByteArray();
        return missing;
    }

    // A salt need not be secret, only unlike any other. It must not depend on the password, which it would help to guess.
    private static byte[] Salt(string userName, ulong requestId, ulong index)
    {
        byte[] name = Encoding.UTF8.GetBytes(userName);
        byte[] seed = new byte[2 * sizeof(ulong) + name.Length];
        BinaryPrimitives.WriteUInt64BigEndian(seed, requestId);
        BinaryPrimitives.WriteUInt64BigEndian(seed.AsSpan(sizeof(ulong)), index);
        name.CopyTo(seed, 2 * sizeof(ulong));
        return Digest.Sha256(seed)[..Bcrypt.SaltBytes];
    }
}
