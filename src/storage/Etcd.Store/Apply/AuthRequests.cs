using System.Buffers.Binary;
using System.Text;
using Etcd.Cryptography;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Apply;

/// <summary>Applies the requests of the Auth service.</summary>
internal sealed class AuthRequests(AuthStore auth, MvccStore mvcc)
{
    /// <summary>Users may read their own record.</summary>
    public static EtcdError? CheckGetUser(AuthView auth, Identity identity, ReadOnlySpan<byte> request) =>
        AuthUserGetRequest.Parser.ParseFrom(request).Name == identity.UserName ? null : auth.CheckAdmin(identity);

    /// <summary>Users may read the roles that they have.</summary>
    public static EtcdError? CheckGetRole(AuthView auth, Identity identity, ReadOnlySpan<byte> request) =>
        auth.HasRole(identity.UserName, AuthRoleGetRequest.Parser.ParseFrom(request).Role) ? null : auth.CheckAdmin(identity);

    public AppliedEntry Enable(in LoggedRequest logged) => Respond(logged, auth.Enable());

    public AppliedEntry Disable(in LoggedRequest logged)
    {
        auth.Disable();
        return Respond(logged, refusal: null);
    }

    public AppliedEntry Status(in LoggedRequest logged) =>
        Respond(logged, refusal: null, new AuthStatusResponse { Enabled = auth.Current.Enabled, AuthRevision = auth.Current.Revision });

    public AppliedEntry Authenticate(in LoggedRequest logged)
    {
        EtcdError? refusal = auth.Authenticate(logged.Read(InternalAuthenticateRequest.Parser), logged.Index, out string token);
        return Respond(logged, refusal, new AuthenticateResponse { Token = token });
    }

    public AppliedEntry ListUsers(in LoggedRequest logged) => logged.Respond(ApplyResult.Done(mvcc.AppliedRevision, auth.Current.UserList));

    public AppliedEntry ListRoles(in LoggedRequest logged) => logged.Respond(ApplyResult.Done(mvcc.AppliedRevision, auth.Current.RoleList));

    public AppliedEntry GetUser(in LoggedRequest logged) =>
        auth.Current.Users.TryGetValue(logged.Read(AuthUserGetRequest.Parser).Name, out User? user)
            ? Respond(logged, refusal: null, new AuthUserGetResponse { Roles = { user.Roles } })
            : Respond(logged, EtcdError.UserNotFound);

    public AppliedEntry GetRole(in LoggedRequest logged)
    {
        EtcdError? missing = auth.GetRole(logged.Read(AuthRoleGetRequest.Parser).Role, out IReadOnlyList<Permission> permissions);
        return Respond(logged, missing, new AuthRoleGetResponse { Perm = { permissions } });
    }

    public AppliedEntry AddUser(in LoggedRequest logged)
    {
        AuthUserAddRequest request = logged.Read(AuthUserAddRequest.Parser);
        request.Password = PasswordText.Restore(request.Password, logged.Body.Span);
        return Respond(logged, auth.AddUser(request, Salt(request.Name, logged.Id, logged.Index)));
    }

    public AppliedEntry DeleteUser(in LoggedRequest logged) =>
        Respond(logged, auth.DeleteUser(logged.Read(AuthUserDeleteRequest.Parser).Name));

    public AppliedEntry ChangePassword(in LoggedRequest logged)
    {
        AuthUserChangePasswordRequest request = logged.Read(AuthUserChangePasswordRequest.Parser);
        request.Password = PasswordText.Restore(request.Password, logged.Body.Span);
        return Respond(logged, auth.ChangePassword(request, Salt(request.Name, logged.Id, logged.Index)));
    }

    public AppliedEntry GrantRole(in LoggedRequest logged)
    {
        AuthUserGrantRoleRequest request = logged.Read(AuthUserGrantRoleRequest.Parser);
        return Respond(logged, auth.GrantRole(request.User, request.Role));
    }

    public AppliedEntry RevokeRole(in LoggedRequest logged)
    {
        AuthUserRevokeRoleRequest request = logged.Read(AuthUserRevokeRoleRequest.Parser);
        return Respond(logged, auth.RevokeRole(request.Name, request.Role));
    }

    public AppliedEntry AddRole(in LoggedRequest logged) =>
        Respond(logged, auth.AddRole(logged.Read(AuthRoleAddRequest.Parser).Name));

    public AppliedEntry DeleteRole(in LoggedRequest logged) =>
        Respond(logged, auth.DeleteRole(logged.Read(AuthRoleDeleteRequest.Parser).Role));

    public AppliedEntry GrantPermission(in LoggedRequest logged)
    {
        AuthRoleGrantPermissionRequest request = logged.Read(AuthRoleGrantPermissionRequest.Parser);
        return Respond(logged, auth.GrantPermission(request.Name, request.Perm));
    }

    public AppliedEntry RevokePermission(in LoggedRequest logged)
    {
        AuthRoleRevokePermissionRequest request = logged.Read(AuthRoleRevokePermissionRequest.Parser);
        return Respond(logged, auth.RevokePermission(request.Role, request.Key, request.RangeEnd));
    }

    private AppliedEntry Respond(in LoggedRequest logged, EtcdError? refusal, IMessage? response = null) =>
        logged.Respond(refusal is null ? ApplyResult.Done(mvcc.AppliedRevision, response?.ToByteArray()) : ApplyResult.Refused(refusal));

    // A salt need not be secret, only unlike any other. It must not depend on the password, which it would help to guess.
    internal static byte[] Salt(string userName, ulong requestId, ulong index)
    {
        byte[] name = Encoding.UTF8.GetBytes(userName);
        byte[] seed = new byte[2 * sizeof(ulong) + name.Length];
        BinaryPrimitives.WriteUInt64BigEndian(seed, requestId);
        BinaryPrimitives.WriteUInt64BigEndian(seed.AsSpan(sizeof(ulong)), index);
        name.CopyTo(seed, 2 * sizeof(ulong));
        return Digest.Sha256(seed)[..Bcrypt.SaltBytes];
    }
}
