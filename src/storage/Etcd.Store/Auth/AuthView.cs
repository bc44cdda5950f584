using System.Collections.Concurrent;
using System.Collections.Immutable;
using Etcd.Foundation.GoText;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Store.Auth;

/// <summary>Users, roles and permissions at one auth revision. Immutable, any thread.</summary>
/// <remarks>A reader that must notice changes during its work takes a view, works, and compares
/// <see cref="Revision"/> with that of <see cref="AuthStore.Current"/> afterwards.</remarks>
public sealed class AuthView
{
    /// <summary>The role whose users may look at the cluster (docs/secure/users.md#a-role-for-monitoring). To the state machine it is a
    /// role like any other: Go's members and earlier releases must apply each entry in the same way.</summary>
    public const string MonitorRole = "etcd:monitor";

    internal const string Root = "root";

    /// <param name="earlier">The view that this one is a change of.</param>
    private AuthView(
        bool enabled, ulong revision, ImmutableSortedDictionary<string, User> users, ImmutableSortedDictionary<string, StoredRole> roles,
        AuthView? earlier = null)
    {
        Enabled = enabled;
        Revision = revision;
        Users = users;
        Roles = roles;
        RoleNames = earlier?.RoleNames ?? roles.Keys.ToImmutableSortedSet(GoStringComparer.Instance);
        Rights = earlier?.Rights ?? new(StringComparer.Ordinal);
        LoadedAt = earlier?.LoadedAt ?? revision;
        PasswordsSetAt = earlier?.PasswordsSetAt ?? [];
    }

    public bool Enabled { get; }

    /// <summary>Grows with every change of users, roles or permissions, and when authentication is switched off.</summary>
    public ulong Revision { get; }

    /// <summary>By name in byte-wise order. The messages are shared: do not change them.</summary>
    public ImmutableSortedDictionary<string, User> Users { get; }

    /// <summary>By name in byte-wise order.</summary>
    public ImmutableSortedDictionary<string, StoredRole> Roles { get; }

    /// <summary>The encoded response to UserList, without its header. It is shared: do not change it.</summary>
    public byte[] UserList => field ??= new AuthUserListResponse { Users = { Users.Keys } }.ToByteArray();

    /// <summary>As <see cref="UserList"/>, for RoleList.</summary>
    public byte[] RoleList => field ??= new AuthRoleListResponse { Roles = { RoleNames } }.ToByteArray();

    /// <summary>The keys of <see cref="Roles"/>, in a collection that can be searched for a prefix.</summary>
    private ImmutableSortedSet<string> RoleNames { get; init; }

    /// <summary>Filled on demand, and shared with later views: merging a user's ranges costs more than one check, and a change leaves most
    /// users as they are.</summary>
    private ConcurrentDictionary<string, UserRights> Rights { get; }

    /// <summary>The revision at which this member has read its users from the database. It does not know what changed before.</summary>
    private ulong LoadedAt { get; }

    /// <summary>The revision that has stored each user's password hash, if that came after <see cref="LoadedAt"/>.</summary>
    private ImmutableDictionary<string, ulong> PasswordsSetAt { get; init; }

    internal static AuthView Empty { get; } = new(
        enabled: false,
        revision: 0,
        ImmutableSortedDictionary.Create<string, User>(GoStringComparer.Instance),
        ImmutableSortedDictionary.Create<string, StoredRole>(GoStringComparer.Instance));

    /// <summary>The names of the roles that begin with a prefix, in byte-wise order.</summary>
    public IEnumerable<string> RolesStartingWith(string prefix)
    {
        int found = RoleNames.IndexOf(prefix);
        for (int i = found < 0 ? ~found : found; i < RoleNames.Count && RoleNames[i].StartsWith(prefix, StringComparison.Ordinal); i++)
            yield return RoleNames[i];
    }

    /// <summary>May the caller read the key, or every key of the range?</summary>
    /// <param name="rangeEnd">Empty: the key alone; a lone zero byte: from the key on.</param>
    public EtcdError? CheckRead(Identity identity, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        Check(identity, key, rangeEnd, write: false);

    /// <summary>May the caller change the key, or every key of the range?</summary>
    /// <inheritdoc cref="CheckRead"/>
    public EtcdError? CheckWrite(Identity identity, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        Check(identity, key, rangeEnd, write: true);

    /// <summary>May the caller manage users, roles, members and the like?</summary>
    public EtcdError? CheckAdmin(Identity identity)
    {
        if (!Enabled)
            return null;
        if (identity.UserName.Length == 0)
            return EtcdError.UserEmpty;
        // Compat: an unknown user is told so here, though a key check calls it "permission denied".
        if (!Users.TryGetValue(identity.UserName, out User? user))
            return EtcdError.UserNotFound;
        return HasRootRole(user) ? null : EtcdError.PermissionDenied;
    }

    /// <summary>May the caller see what the members report about themselves, their callers and the names of keys?</summary>
    public EtcdError? CheckMonitor(Identity identity) => HasRole(identity.UserName, MonitorRole) ? null : CheckAdmin(identity);

    /// <summary>Whether the user has <see cref="MonitorRole"/>, and may write no key. Such a user has no use for a lease.</summary>
    public bool OnlyMonitors(string userName) => Enabled && HasRole(userName, MonitorRole) && !HasRole(userName, Root)
        && Users[userName].Roles.SelectMany(role => Roles.GetValueOrDefault(role)?.KeyPermission ?? [])
            .All(static granted => granted.PermType == Permission.Types.Type.Read);

    /// <summary>May the caller read each of these keys?</summary>
    public EtcdError? CheckReadEach(Identity identity, IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        if (CheckAdmin(identity) is null)
            return null;
        foreach (ReadOnlyMemory<byte> key in keys)
        {
            if (CheckRead(identity, key.Span, default) is { } refusal)
                return refusal;
        }
        return null;
    }

    /// <summary>The parts of a range that the caller's roles allow it to read, in order.</summary>
    /// <param name="rangeEnd">Not empty; a lone zero byte: from the key on.</param>
    public List<(byte[] Key, byte[] RangeEnd)> ReadableParts(Identity identity, byte[] key, byte[] rangeEnd) =>
        RangesOf(identity, write: false).Within(key, rangeEnd);

    /// <summary>Whether a user and each of its roles are unchanged since an earlier view.</summary>
    public bool IsUnchanged(string userName, AuthView earlier) =>
        Users.TryGetValue(userName, out User? user) && ReferenceEquals(user, earlier.Users.GetValueOrDefault(userName))
        && user.Roles.All(role => ReferenceEquals(Roles.GetValueOrDefault(role), earlier.Roles.GetValueOrDefault(role)));

    public bool HasRole(string userName, string roleName) =>
        Users.TryGetValue(userName, out User? user) && user.Roles.Contains(roleName);

    /// <summary>The stored hash of a user's password: it changes with each new password, so a credential that was checked
    /// against it is good as long as it stays.</summary>
    /// <returns>Null if there is no such user; empty for one without a password.</returns>
    public ByteString? PasswordHashOf(string userName) => Users.TryGetValue(userName, out User? user) ? user.Password : null;

    /// <summary>Whether this member has seen a user keep one password from a revision until now. Unlike the hashes, whose salts differ
    /// after Go's 3.4, a revision means the same on every member.</summary>
    public bool HasKeptPassword(string userName, ulong sinceRevision) =>
        Users.ContainsKey(userName) && PasswordsSetAt.GetValueOrDefault(userName, LoadedAt) <= sinceRevision;

    /// <summary>Compares a password with the stored hash; takes long on purpose, never on the apply thread.</summary>
    public EtcdError? CheckPassword(string userName, string password)
    {
        if (!Enabled)
            return EtcdError.AuthNotEnabled;
        if (!Users.TryGetValue(userName, out User? user))
            return EtcdError.AuthFailed;
        if (user.Options is { NoPassword: true })
            return EtcdError.PasswordForNoPasswordUser;
        return Bcrypt.Verify(user.Password.Span, password) ? null : EtcdError.AuthFailed;
    }

    internal AuthView With(
        bool? enabled = null, ulong? revision = null, ImmutableSortedDictionary<string, User>? users = null,
        ImmutableSortedDictionary<string, StoredRole>? roles = null) =>
        new(enabled ?? Enabled, revision ?? Revision, users ?? Users, roles ?? Roles, this);

    /// <summary>Marks a view that comes from the database. It shares nothing with earlier views.</summary>
    internal AuthView AsLoaded() => new(Enabled, Revision, Users, Roles);

    /// <summary>Adds, replaces or removes a user, for the next revision.</summary>
    internal AuthView WithUser(string name, User? user)
    {
        Rights.TryRemove(name, out _);
        return new(Enabled, Revision, user is null ? Users.Remove(name) : Users.SetItem(name, user), Roles, this)
        {
            PasswordsSetAt = user is null ? PasswordsSetAt.Remove(name)
                : user.Password == PasswordHashOf(name) ? PasswordsSetAt
                : PasswordsSetAt.SetItem(name, Revision + 1),
        };
    }

    /// <summary>Adds, replaces or removes a role, for the next revision.</summary>
    internal AuthView WithRole(string name, StoredRole? role) =>
        new(Enabled, Revision, Users, role is null ? Roles.Remove(name) : Roles.SetItem(name, role), this)
        {
            RoleNames = role is null ? RoleNames.Remove(name) : RoleNames.Add(name),
        };

    internal static bool HasRootRole(User user) => user.Roles.Contains(Root);

    /// <summary>The ranges that the caller's roles grant; none if every check of a key rejects the caller.</summary>
    internal KeyRanges RangesOf(Identity identity, bool write) =>
        identity.AuthRevision < Revision || RightsOf(identity.UserName) is not { } rights ? KeyRanges.None
        : write ? rights.Write : rights.Read;

    internal EtcdError? Check(Identity identity, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool write)
    {
        if (!Enabled)
            return null;
        if (identity.AuthRevision == 0)
            return EtcdError.UserEmpty;
        if (identity.AuthRevision < Revision)
            return EtcdError.AuthOldRevision;
        if (RightsOf(identity.UserName) is not { } rights)
            return EtcdError.PermissionDenied;
        return rights.IsRoot || (write ? rights.Write : rights.Read).Contains(key, rangeEnd) ? null : EtcdError.PermissionDenied;
    }

    private UserRights? RightsOf(string userName)
    {
        if (Rights.TryGetValue(userName, out UserRights? known) && known.Revision == Revision)
            return known;
        if (!Users.TryGetValue(userName, out User? user))
            return null;
        StoredRole?[] roles = [.. user.Roles.Select(role => Roles.GetValueOrDefault(role))];
        bool isUnchanged = known is not null && ReferenceEquals(known.User, user) && known.Roles.SequenceEqual(roles);
        return Rights[userName] = isUnchanged ? known! with { Revision = Revision } : Merge(user, roles);
    }

    private UserRights Merge(User user, StoredRole?[] roles)
    {
        List<(byte[] Key, byte[] RangeEnd)> read = [];
        List<(byte[] Key, byte[] RangeEnd)> write = [];
        foreach (Permission permission in roles.SelectMany(static role => role?.KeyPermission ?? []))
        {
            (byte[], byte[]) range = (permission.Key.ToByteArray(), permission.RangeEnd.ToByteArray());
            if (permission.PermType is Permission.Types.Type.Read or Permission.Types.Type.Readwrite)
                read.Add(range);
            if (permission.PermType is Permission.Types.Type.Write or Permission.Types.Type.Readwrite)
                write.Add(range);
        }
        return new UserRights(Revision, user, roles, HasRootRole(user), new KeyRanges(read), new KeyRanges(write));
    }

    /// <summary>The merged ranges of a user, with the user and the roles that they come from.</summary>
    /// <param name="Revision">Of the last view that has used them.</param>
    private sealed record UserRights(ulong Revision, User User, StoredRole?[] Roles, bool IsRoot, KeyRanges Read, KeyRanges Write);
}
