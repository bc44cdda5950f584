using System.Collections.Immutable;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Grants = System.Collections.Immutable.ImmutableList<Etcd.Protocol.Auth.Permission>;

namespace Etcd.Simulation.Model;

/// <summary>A user of the model.</summary>
/// <param name="Password">In clear text. Null if no password logs in.</param>
/// <param name="PasswordSet">The revision at which the password was last set, also to the same text.</param>
/// <param name="PasswordChanged">The revision at which it last got another text.</param>
internal sealed record Account(
    string? Password, bool TakesNoPassword, ImmutableSortedSet<string> Roles, ulong PasswordSet, ulong PasswordChanged);

/// <summary>Users, roles and the switch of authentication at one moment. The model follows docs/formats/api.md#users-and-roles, and shares
/// no code with the store.</summary>
/// <param name="Revision">Rises with each change of a user or role, and when authentication is switched off.</param>
/// <param name="TimesOff">How often authentication was switched off.</param>
internal sealed record Access(
    bool IsOn, ulong Revision, int TimesOff, ImmutableSortedDictionary<string, Account> Users,
    ImmutableSortedDictionary<string, Grants> Roles)
{
    public const string Root = "root", Monitor = "etcd:monitor";

    public static Access Empty { get; } = new(
        IsOn: false, Revision: 1, TimesOff: 0, ImmutableSortedDictionary.Create<string, Account>(StringComparer.Ordinal),
        ImmutableSortedDictionary.Create<string, Grants>(StringComparer.Ordinal));

    public bool HasRole(string user, string role) => Users.GetValueOrDefault(user)?.Roles.Contains(role) == true;

    public IEnumerable<Permission> PermissionsOf(string user) =>
        (Users.GetValueOrDefault(user)?.Roles ?? []).SelectMany(role => Roles.GetValueOrDefault(role) ?? []);

    /// <summary>What a permitted request of the Auth service does. Passwords are in clear text.</summary>
    /// <returns>Null for a request of another service.</returns>
    public AccessResult? Execute(IMessage request) => request switch
    {
        AuthEnableRequest => IsOn ? Same() : !Users.ContainsKey(Root) ? Fail(EtcdError.RootUserNotExist)
            : !HasRole(Root, Root) ? Fail(EtcdError.RootRoleNotExist) : new(this with { IsOn = true }),
        AuthDisableRequest => IsOn ? Change(this with { IsOn = false, TimesOff = TimesOff + 1 }) : Same(),
        AuthStatusRequest => Same(new AuthStatusResponse { Enabled = IsOn, AuthRevision = Revision }),
        AuthenticateRequest login => LogIn(login),
        AuthUserAddRequest add => AddUser(add),
        AuthUserDeleteRequest { Name: var name } =>
            Unless(name == Root) ?? WithUser(name, _ => Change(this with { Users = Users.Remove(name) })),
        AuthUserChangePasswordRequest change => WithUser(change.Name, user => Store(change.Name, WithPassword(user, change.Password))),
        AuthUserGrantRoleRequest { User: var name, Role: var role } => WithUser(name, user =>
            role != Root && !Roles.ContainsKey(role) ? Fail(EtcdError.RoleNotFound)
            : user.Roles.Contains(role) ? Same() : Store(name, user with { Roles = user.Roles.Add(role) })),
        AuthUserRevokeRoleRequest { Name: var name, Role: var role } => Unless(name == Root && role == Root) ?? WithUser(name, user =>
            user.Roles.Contains(role) ? Store(name, user with { Roles = user.Roles.Remove(role) }) : Fail(EtcdError.RoleNotGranted)),
        AuthUserGetRequest { Name: var name } => WithUser(name, user => Same(new AuthUserGetResponse { Roles = { user.Roles } })),
        AuthUserListRequest => Same(new AuthUserListResponse { Users = { Users.Keys } }),
        AuthRoleAddRequest { Name: var name } => name.Length == 0 ? Fail(EtcdError.RoleEmpty)
            : Roles.ContainsKey(name) ? Fail(EtcdError.RoleAlreadyExists) : Store(name, []),
        AuthRoleDeleteRequest { Role: var name } => Unless(name == Root) ?? WithRole(name, _ => DeleteRole(name)),
        AuthRoleGrantPermissionRequest grant => Grant(grant.Name, grant.Perm),
        AuthRoleRevokePermissionRequest revoke => WithRole(revoke.Role, granted =>
            granted.RemoveAll(one => one.Key == revoke.Key && one.RangeEnd == revoke.RangeEnd) is var left && left != granted
                ? Store(revoke.Role, left)
                : Fail(EtcdError.PermissionNotGranted)),
        AuthRoleGetRequest { Role: var name } => WithRole(name, granted => Same(new AuthRoleGetResponse
        {
            Perm = { name == Root ? [new() { PermType = Permission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) }] : granted },
        })),
        AuthRoleListRequest => Same(new AuthRoleListResponse { Roles = { Roles.Keys } }),
        _ => null,
    };

    private AccessResult LogIn(AuthenticateRequest login) => !IsOn ? Fail(EtcdError.AuthNotEnabled)
        : Users.GetValueOrDefault(login.Name) is not { } user ? Fail(EtcdError.AuthFailed)
        : user.TakesNoPassword ? Fail(EtcdError.PasswordForNoPasswordUser)
        : user.Password == login.Password ? Same() : Fail(EtcdError.AuthFailed);

    private AccessResult AddUser(AuthUserAddRequest add)
    {
        bool takesNone = add.Options is { NoPassword: true };
        var roles = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
        return add.Name.Length == 0 ? Fail(EtcdError.UserEmpty)
            : Users.ContainsKey(add.Name) ? Fail(EtcdError.UserAlreadyExists)
            : Store(add.Name, new Account(takesNone ? null : add.Password, takesNone, roles, Revision, Revision));
    }

    /// <summary>A change to the empty password leaves none that logs in.</summary>
    private Account WithPassword(Account user, string password)
    {
        string? next = user.TakesNoPassword || password.Length == 0 ? null : password;
        ulong changed = next == user.Password ? user.PasswordChanged : Revision;
        return user with { Password = next, PasswordSet = Revision, PasswordChanged = changed };
    }

    private AccessResult DeleteRole(string name) => Change(this with
    {
        Roles = Roles.Remove(name),
        Users =
            Users.SetItems(Users.Select(user => KeyValuePair.Create(user.Key, user.Value with { Roles = user.Value.Roles.Remove(name) }))),
    });

    /// <summary>Of several permissions that begin at one key, only the first can be replaced.</summary>
    private AccessResult Grant(string name, Permission? wanted)
    {
        if (wanted is null)
            return Fail(EtcdError.PermissionNotGiven);
        if (wanted.Key.IsEmpty || new KeyInterval(wanted.Key, wanted.RangeEnd).IsEmpty)
            return Fail(EtcdError.InvalidAuthManagement);
        return WithRole(name, granted => Store(
            name,
            granted.FindIndex(one => one.Key == wanted.Key) is >= 0 and var first && granted[first].RangeEnd == wanted.RangeEnd
                ? granted.SetItem(first, wanted)
                : granted.Insert(granted.Count(one => one.Key.Span.SequenceCompareTo(wanted.Key.Span) <= 0), wanted)));
    }

    private AccessResult? Unless(bool harmsRoot) => IsOn && harmsRoot ? Fail(EtcdError.InvalidAuthManagement) : null;

    private AccessResult WithUser(string name, Func<Account, AccessResult> then) =>
        Users.TryGetValue(name, out Account? user) ? then(user) : Fail(EtcdError.UserNotFound);

    private AccessResult WithRole(string name, Func<Grants, AccessResult> then) =>
        Roles.TryGetValue(name, out Grants? granted) ? then(granted) : Fail(EtcdError.RoleNotFound);

    private AccessResult Store(string name, Account user) => Change(this with { Users = Users.SetItem(name, user) });

    private AccessResult Store(string name, Grants granted) => Change(this with { Roles = Roles.SetItem(name, granted) });

    private AccessResult Change(Access after) => new(after with { Revision = Revision + 1 });

    private AccessResult Same(IMessage? response = null) => new(this, Response: response);

    private AccessResult Fail(EtcdError error) => new(this, error);
}

/// <param name="Response">Without its header. Null if it has nothing else that the model knows.</param>
internal sealed record AccessResult(Access After, EtcdError? Error = null, IMessage? Response = null);
