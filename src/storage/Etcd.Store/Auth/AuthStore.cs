using System.Text;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.GoText;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Backend;
using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>Users, roles and permissions (role based access control), as buckets auth, authUsers and authRoles keep them.</summary>
/// <remarks>Each operation returns its refusal, or null when done. Changed by the apply thread; readers take
/// <see cref="Current"/>. Who may call an operation is checked by Apply, not here. Tokens end before the view that ends them is
/// published, so a reader that takes the view first never pairs it with such a token.</remarks>
public sealed class AuthStore
{
    private const long RecordBytes = 400, RecordCopies = 8;

    /// <summary>A name is a key of the database, which has this limit.</summary>
    private const int MaxNameBytes = 32_768;

    private static readonly EtcdError s_nameTooLong = new(
        StatusCode.InvalidArgument, $"etcdserver: the name of a user or role can have at most {MaxNameBytes} bytes");

    private readonly IBackend _backend;
    private readonly IAuthTokens _tokens;
    private readonly int _bcryptCost;
    private volatile AuthView _current;
    private RoleHolders _holders = new([]);
    private bool _isRevisionStored;

    /// <summary>Reads users, roles and the switch from the database.</summary>
    /// <param name="bcryptCost">For passwords that old logs carry in clear text. Out of range: the default.</param>
    /// <exception cref="Foundation.CorruptException">A record cannot be read.</exception>
    public AuthStore(IBackend backend, IAuthTokens tokens, int bcryptCost)
    {
        _backend = backend;
        _tokens = tokens;
        _bcryptCost = bcryptCost is >= Bcrypt.MinCost and <= Bcrypt.MaxCost ? bcryptCost : Bcrypt.DefaultCost;
        _current = Load();
        if (_current.Enabled)
            tokens.Enable();
    }

    public AuthView Current => _current;

    /// <summary>Memory that users and roles take, with the copies that a change makes, about. Any thread.</summary>
    public long Bytes { get; private set; }

    /// <summary>Fires on the apply thread, after <see cref="Current"/> was replaced. Must not block.</summary>
    public event Action? Changed;

    /// <summary>Reads everything again, after the database was replaced by another one. Apply thread.</summary>
    /// <exception cref="Foundation.CorruptException">A record cannot be read.</exception>
    public void Reload()
    {
        _tokens.EndSessions();
        AuthView loaded = Load();
        // The skipped entries may have ended any token, and switching authentication off and on leaves no trace but the revision.
        if (!loaded.Enabled || loaded.Revision != _current.Revision)
            _tokens.Disable();
        _current = loaded;
        if (_current.Enabled)
            _tokens.Enable();
        Changed?.Invoke();
    }

    private AuthView Load()
    {
        AuthView stored = AuthRecords.Load(_backend);
        Bytes = stored.Users.Values.Sum(BytesOf) + stored.Roles.Values.Sum(BytesOf);
        _holders = new RoleHolders(stored.Users);
        _isRevisionStored = stored.Revision > 0;
        return (_isRevisionStored ? stored : stored.With(revision: 1)).AsLoaded();
    }

    /// <summary>Writes the start revision of a new database; to be called inside the first entry that is applied to it.</summary>
    public void StoreInitialRevision()
    {
        if (_isRevisionStored)
            return;
        _isRevisionStored = true;
        AuthRecords.StoreRevision(_backend, _current.Revision);
    }

    public EtcdError? Enable()
    {
        if (_current.Enabled)
            return null;
        if (!_current.Users.TryGetValue(AuthView.Root, out User? root))
            return EtcdError.RootUserNotExist;
        if (!AuthView.HasRootRole(root))
            return EtcdError.RootRoleNotExist;
        AuthRecords.StoreEnabled(_backend, enabled: true);
        _tokens.Enable();
        Show(_current.With(enabled: true));
        return null;
    }

    public void Disable()
    {
        if (!_current.Enabled)
            return;
        AuthRecords.StoreEnabled(_backend, enabled: false);
        Commit(_current.With(enabled: false));
        _tokens.Disable();
    }

    /// <summary>Logs a user in. The member that took the call has checked the password.</summary>
    /// <param name="index">Raft index of the entry.</param>
    public EtcdError? Authenticate(InternalAuthenticateRequest request, ulong index, out string token)
    {
        token = "";
        if (!_current.Enabled)
            return EtcdError.AuthNotEnabled;
        if (Logout.DigestIn(request) is { } digest)
            _tokens.EndSession(digest);
        if (!_current.Users.TryGetValue(request.Name, out User? user) || user.Options is { NoPassword: true })
            return EtcdError.AuthFailed;
        return _tokens.Assign(request.Name, request.SimpleToken, index, _current.Revision, out token);
    }

    /// <param name="salt">16 bytes, the same on every member, used if the password comes in clear text.</param>
    public EtcdError? AddUser(AuthUserAddRequest request, ReadOnlySpan<byte> salt)
    {
        if (request.Name.Length == 0)
            return EtcdError.UserEmpty;
        if (ValidateName(request.Name) is { } invalid)
            return invalid;
        if (_current.Users.ContainsKey(request.Name))
            return EtcdError.UserAlreadyExists;
        var user = new User { Name = ByteString.CopyFromUtf8(request.Name), Options = request.Options ?? new UserAddOptions() };
        if (!user.Options.NoPassword && SetPassword(user, request.Password, request.HashedPassword, salt) is { } refusal)
            return refusal;
        CommitUser(user);
        return null;
    }

    public EtcdError? DeleteUser(string name)
    {
        if (_current.Enabled && name == AuthView.Root)
            return EtcdError.InvalidAuthManagement;
        if (!_current.Users.TryGetValue(name, out User? user))
            return EtcdError.UserNotFound;
        AuthRecords.Delete(_backend, user);
        Bytes -= BytesOf(user);
        foreach (string role in user.Roles)
            _holders.Remove(role, name);
        _tokens.InvalidateUser(name);
        Commit(_current.WithUser(name, user: null));
        return null;
    }

    /// <inheritdoc cref="AddUser"/>
    public EtcdError? ChangePassword(AuthUserChangePasswordRequest request, ReadOnlySpan<byte> salt)
    {
        if (!_current.Users.TryGetValue(request.Name, out User? user))
            return EtcdError.UserNotFound;
        user = user.Clone();
        user.Password = ByteString.Empty;
        if (user.Options is not { NoPassword: true } && SetPassword(user, request.Password, request.HashedPassword, salt) is { } refusal)
            return refusal;
        string changed = request.Name;
        Planted.Bug("TokenSurvivesPasswordChange", ref changed, "");
        _tokens.InvalidateUser(changed);
        CommitUser(user);
        return null;
    }

    public EtcdError? GrantRole(string userName, string roleName)
    {
        if (!_current.Users.TryGetValue(userName, out User? user))
            return EtcdError.UserNotFound;
        // Compat: role root needs no RoleAdd.
        if (roleName != AuthView.Root && !_current.Roles.ContainsKey(roleName))
            return EtcdError.RoleNotFound;
        if (user.Roles.Contains(roleName))
            return null;
        _holders.Add(roleName, userName);
        CommitUser(WithRoles(user, user.Roles.Append(roleName).Order(GoStringComparer.Instance)));
        return null;
    }

    public EtcdError? RevokeRole(string userName, string roleName)
    {
        if (_current.Enabled && userName == AuthView.Root && roleName == AuthView.Root)
            return EtcdError.InvalidAuthManagement;
        if (!_current.Users.TryGetValue(userName, out User? user))
            return EtcdError.UserNotFound;
        if (!user.Roles.Contains(roleName))
            return EtcdError.RoleNotGranted;
        _holders.Remove(roleName, userName);
        CommitUser(WithRoles(user, user.Roles.Where(role => role != roleName)));
        return null;
    }

    public EtcdError? AddRole(string name)
    {
        if (name.Length == 0)
            return EtcdError.RoleEmpty;
        if (ValidateName(name) is { } invalid)
            return invalid;
        if (_current.Roles.ContainsKey(name))
            return EtcdError.RoleAlreadyExists;
        CommitRole(new StoredRole(ByteString.CopyFromUtf8(name), []));
        return null;
    }

    public EtcdError? DeleteRole(string name)
    {
        if (_current.Enabled && name == AuthView.Root)
            return EtcdError.InvalidAuthManagement;
        if (!_current.Roles.TryGetValue(name, out StoredRole? role))
            return EtcdError.RoleNotFound;
        AuthRecords.Delete(_backend, role);
        Bytes -= BytesOf(role);
        AuthView next = _current.WithRole(name, role: null);
        foreach (string holder in _holders.Of(name))
        {
            _holders.Remove(name, holder);
            User user = _current.Users[holder];
            User without = WithRoles(user, user.Roles.Where(other => other != name));
            AuthRecords.Store(_backend, without);
            Bytes += BytesOf(without) - BytesOf(user);
            next = next.With(users: next.Users.SetItem(holder, without));
        }
        Commit(next);
        return null;
    }

    /// <summary>The permissions of a role.</summary>
    public EtcdError? GetRole(string name, out IReadOnlyList<Permission> permissions)
    {
        permissions = [];
        if (!_current.Roles.TryGetValue(name, out StoredRole? role))
            return EtcdError.RoleNotFound;
        // Compat: from 3.6 on, role root shows the right to everything, although none is stored.
        permissions = name == AuthView.Root
            ? [new Permission { PermType = Permission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) }]
            : role.KeyPermission;
        return null;
    }

    /// <summary>Why no user or role of this name could be stored; null if one can.</summary>
    public static EtcdError? ValidateName(string name) => Encoding.UTF8.GetByteCount(name) > MaxNameBytes ? s_nameTooLong : null;

    /// <summary>Why no role could get this permission; null if it is well formed.</summary>
    public static EtcdError? Validate(Permission? permission) =>
        permission is null ? EtcdError.PermissionNotGiven
        : IsValidRange(permission.Key.Span, permission.RangeEnd.Span) ? null : EtcdError.InvalidAuthManagement;

    public EtcdError? GrantPermission(string roleName, Permission? permission)
    {
        EtcdError? malformed = Validate(permission);
        if (permission is null || malformed is not null)
            return malformed;
        if (!_current.Roles.TryGetValue(roleName, out StoredRole? role))
            return EtcdError.RoleNotFound;
        CommitRole(role.Grant(permission));
        return null;
    }

    public EtcdError? RevokePermission(string roleName, ByteString key, ByteString rangeEnd)
    {
        if (!_current.Roles.TryGetValue(roleName, out StoredRole? role))
            return EtcdError.RoleNotFound;
        StoredRole without = role.Revoke(key, rangeEnd);
        if (without == role)
            return EtcdError.PermissionNotGranted;
        CommitRole(without);
        return null;
    }

    // Old logs (3.4) carry the password itself, newer ones base64 of its hash.
    private EtcdError? SetPassword(User user, string password, string hashedPassword, ReadOnlySpan<byte> salt)
    {
        if (password.Length > 0 && hashedPassword.Length == 0)
        {
            user.Password = ByteString.CopyFrom(Bcrypt.Hash(password, _bcryptCost, salt));
            return null;
        }
        byte[] hash = new byte[hashedPassword.Length];
        if (!Convert.TryFromBase64String(hashedPassword, hash, out int bytes))
            return EtcdError.PasswordForNoPasswordUser;
        user.Password = ByteString.CopyFrom(hash, 0, bytes);
        return null;
    }

    private static User WithRoles(User user, IEnumerable<string> roles)
    {
        string[] names = [.. roles];
        User changed = user.Clone();
        changed.Roles.Clear();
        changed.Roles.AddRange(names);
        return changed;
    }

    private static bool IsValidRange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        !key.IsEmpty && (rangeEnd.IsEmpty || rangeEnd.SequenceEqual("\0"u8) || key.SequenceCompareTo(rangeEnd) < 0);

    private static long BytesOf(User? user) => user is null ? 0 : RecordBytes + (RecordCopies * user.CalculateSize());

    private static long BytesOf(StoredRole? role) => role is null ? 0 : RecordBytes + (RecordCopies * role.EncodedBytes);

    private void CommitUser(User user)
    {
        AuthRecords.Store(_backend, user);
        string name = user.Name.ToStringUtf8();
        Bytes += BytesOf(user) - BytesOf(_current.Users.GetValueOrDefault(name));
        Commit(_current.WithUser(name, user));
    }

    private void CommitRole(StoredRole role)
    {
        AuthRecords.Store(_backend, role);
        string name = role.Name.ToStringUtf8();
        Bytes += BytesOf(role) - BytesOf(_current.Roles.GetValueOrDefault(name));
        Commit(_current.WithRole(name, role));
    }

    private void Commit(AuthView next)
    {
        _isRevisionStored = true;
        AuthRecords.StoreRevision(_backend, next.Revision + 1);
        Show(next.With(revision: next.Revision + 1));
    }

    private void Show(AuthView next)
    {
        FailPoint.Reach("authBeforePublish");
        _current = next;
        FailPoint.Reach("authAfterPublish");
        Changed?.Invoke();
    }
}
