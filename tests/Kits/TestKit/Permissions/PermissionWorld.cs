using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.TestKit.Permissions;

/// <summary>Random users, roles, ranges and requests, and what a right server answers. The same seed gives the same requests.</summary>
public sealed class PermissionWorld(int seed)
{
    public const string Nobody = "", Stranger = "a made-up token";

    private const string Auth = "/etcdserverpb.Auth/", Kv = "/etcdserverpb.KV/", Lease = "/etcdserverpb.Lease/";
    private const int ChangeEvery = 25;

    private static readonly string[] s_users = ["root", "u1", "u2", "u3"];
    private static readonly string[] s_roles = ["r1", "r2", "r3"];

    private readonly Random _random = new(seed);

    public PermissionModel Model { get; } = new();

    /// <summary>Users that log in, with <see cref="PasswordOf"/>.</summary>
    public static IReadOnlyList<string> Users => s_users;

    public static string PasswordOf(string user) => user + "-pw";

    /// <summary>What brings a fresh server into the world's first state; the last one switches authentication on.</summary>
    public IEnumerable<(string Path, IMessage Request)> SetUp()
    {
        foreach (string role in s_roles)
        {
            Model.AddRole(role);
            yield return (Auth + "RoleAdd", new AuthRoleAddRequest { Name = role });
            for (int i = _random.Next(4); i > 0; i--)
                yield return Grant(role);
        }
        foreach (string user in s_users)
        {
            Model.AddUser(user);
            yield return (Auth + "UserAdd", new AuthUserAddRequest { Name = user, Password = PasswordOf(user) });
            foreach (string role in user == "root" ? ["root"] : s_roles.Where(_ => _random.Next(2) == 0).ToArray())
            {
                Model.SetRole(user, role, granted: true);
                yield return (Auth + "UserGrantRole", new AuthUserGrantRoleRequest { User = user, Role = role });
            }
        }
        foreach (long lease in (long[])[1, 2])
        {
            Model.Leases.Add(lease);
            yield return (Lease + "LeaseGrant", new LeaseGrantRequest { ID = lease, TTL = 100_000 });
        }
        yield return (Auth + "AuthEnable", new AuthEnableRequest());
    }

    /// <summary>The next request. What it does is in <see cref="Model"/> when this returns.</summary>
    public PermissionCase Next()
    {
        if (_random.Next(ChangeEvery) == 0)
            return new PermissionCase("root", Change(), PermissionAnswer.Allowed);
        string user = _random.Next(30) switch { 0 => Nobody, 1 => Stranger, 2 => "root", _ => s_users[_random.Next(1, s_users.Length)] };
        (string path, IMessage request, bool mayUser, Action? effect, bool fails) = RandomRequest(user);
        PermissionAnswer answer = user switch
        {
            Nobody => PermissionAnswer.NoUser,
            Stranger => PermissionAnswer.BadToken,
            _ => mayUser ? PermissionAnswer.Allowed : PermissionAnswer.Denied,
        };
        if (answer == PermissionAnswer.Allowed && !fails)
            effect?.Invoke();
        return new PermissionCase(user, (path, request), answer);
    }

    private (string, IMessage) Change()
    {
        string role = s_roles[_random.Next(s_roles.Length)];
        switch (_random.Next(4))
        {
            case 0 when Model.RangesOf(role).Any():
                (string key, string end) = Model.RangesOf(role).OrderBy(static range => range.Key + range.RangeEnd, StringComparer.Ordinal).ElementAt(_random.Next(Model.RangesOf(role).Count()));
                Model.Revoke(role, key, end);
                return (Auth + "RoleRevokePermission", new AuthRoleRevokePermissionRequest { Role = role, Key = Bytes(key), RangeEnd = Bytes(end) });
            case 1:
                string user = s_users[_random.Next(1, s_users.Length)];
                bool granted = !Model.HasRole(user, role);
                Model.SetRole(user, role, granted);
                return granted
                    ? (Auth + "UserGrantRole", new AuthUserGrantRoleRequest { User = user, Role = role })
                    : (Auth + "UserRevokeRole", new AuthUserRevokeRoleRequest { Name = user, Role = role });
            default:
                return Grant(role);
        }
    }

    // One range per key: of several, etcd replaces the wrong one (see AuthStore.GrantPermission).
    private (string, IMessage) Grant(string role)
    {
        (string key, string end) = RandomRange();
        if (end.Length == 1 && end != "\0" && string.CompareOrdinal(key, end) >= 0)
            end = "";
        if (Model.RangesOf(role).Where(range => range.Key == key).Select(static range => range.RangeEnd).FirstOrDefault() is { } present)
            end = present;
        var type = (Permission.Types.Type)_random.Next(3);
        Model.Grant(role, key, end, type);
        var permission = new Permission { PermType = type, Key = Bytes(key), RangeEnd = Bytes(end) };
        return (Auth + "RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = role, Perm = permission });
    }

    private (string Path, IMessage Request, bool MayUser, Action? Effect, bool Fails) RandomRequest(string user)
    {
        switch (_random.Next(12))
        {
            case 0 or 1:
                RangeRequest range = RandomRangeRequest();
                return (Kv + "Range", range, Model.MayRead(user, range.Key.ToStringUtf8(), range.RangeEnd.ToStringUtf8()), null, false);
            case 2 or 3:
                PutRequest put = RandomPut();
                return (Kv + "Put", put, Model.MayPut(user, put), () => Model.Apply(put), Model.NamesUnknownLease(put));
            case 4:
                DeleteRangeRequest delete = RandomDelete();
                return (Kv + "DeleteRange", delete, Model.MayDelete(user, delete), () => Model.Apply(delete), false);
            case 5 or 6 or 7 or 8:
                TxnRequest txn = RandomTxn(depth: 2, mayWrite: true);
                return (Kv + "Txn", txn, Model.MayTxn(user, txn), () => Model.Apply(PermissionModel.Holds(txn) ? txn.Success : txn.Failure), HasUnknownLease(txn));
            case 9:
                (string key, string end) = RandomRange();
                var create = new WatchCreateRequest { Key = Bytes(key), RangeEnd = Bytes(end) };
                return ("/etcdserverpb.Watch/Watch", new WatchRequest { CreateRequest = create }, Model.MayRead(user, key, end), null, false);
            case 10:
                return RandomLeaseRequest(user);
            default:
                return RandomAdministration(user);
        }
    }

    private (string, IMessage, bool, Action?, bool) RandomLeaseRequest(string user)
    {
        long lease = _random.Next(1, 4);
        return _random.Next(4) switch
        {
            0 => (Lease + "LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = lease, Keys = true }, Model.MayReadLease(user, lease), null, false),
            1 => (Lease + "LeaseLeases", new LeaseLeasesRequest(), Model.Leases.All(id => Model.MayReadLease(user, id)), null, false),
            2 => (Lease + "LeaseGrant", new LeaseGrantRequest { ID = lease, TTL = 100_000 }, true, () => Model.Leases.Add(lease), Model.Leases.Contains(lease)),
            _ => (Lease + "LeaseRevoke", new LeaseRevokeRequest { ID = lease }, Model.MayWriteLease(user, lease), () => Model.RevokeLease(lease), !Model.Leases.Contains(lease)),
        };
    }

    private (string, IMessage, bool, Action?, bool) RandomAdministration(string user)
    {
        bool isRoot = Model.IsRoot(user);
        return _random.Next(7) switch
        {
            0 => (Kv + "Compact", new CompactionRequest { Revision = 1 }, isRoot, null, false),
            1 => ("/etcdserverpb.Cluster/MemberList", new MemberListRequest(), true, null, false),
            2 => ("/etcdserverpb.Maintenance/Alarm", new AlarmRequest(), true, null, false),
            3 => ("/etcdserverpb.Maintenance/Hash", new HashRequest(), isRoot, null, false),
            4 => (Auth + "UserGet", new AuthUserGetRequest { Name = "u1" }, isRoot || user == "u1", null, false),
            5 => (Auth + "RoleGet", new AuthRoleGetRequest { Role = "r1" }, isRoot || (user.StartsWith('u') && Model.HasRole(user, "r1")), null, false),
            _ => (Auth + "UserList", new AuthUserListRequest(), isRoot, null, false),
        };
    }

    private bool HasUnknownLease(TxnRequest txn) => (PermissionModel.Holds(txn) ? txn.Success : txn.Failure).Any(op => op.RequestCase switch
    {
        RequestOp.RequestOneofCase.RequestPut => Model.NamesUnknownLease(op.RequestPut),
        RequestOp.RequestOneofCase.RequestTxn => HasUnknownLease(op.RequestTxn),
        _ => false,
    });

    private TxnRequest RandomTxn(int depth, bool mayWrite)
    {
        var txn = new TxnRequest();
        for (int i = _random.Next(2); i > 0; i--)
        {
            bool holds = _random.Next(3) > 0;
            txn.Compare.Add(new Compare
            {
                Key = Bytes(RandomRange().Key),
                Target = Compare.Types.CompareTarget.Version,
                Result = holds ? Compare.Types.CompareResult.Greater : Compare.Types.CompareResult.Less,
                Version = holds ? -1 : 0,
            });
        }
        AddOps(txn.Success, depth, mayWrite);
        AddOps(txn.Failure, depth, mayWrite);
        // One that touches no key needs no right, and nobody to ask for it.
        if (txn.Compare.Count + txn.Success.Count + txn.Failure.Count == 0)
            txn.Success.Add(new RequestOp { RequestRange = RandomRangeRequest() });
        return txn;
    }

    // At most one write per branch: two of one key, or of a key and a range that holds it, make the request invalid.
    private void AddOps(Google.Protobuf.Collections.RepeatedField<RequestOp> ops, int depth, bool mayWrite)
    {
        for (int i = _random.Next(3); i > 0; i--)
        {
            switch (_random.Next(mayWrite ? 4 : 1))
            {
                case 0:
                    ops.Add(new RequestOp { RequestRange = RandomRangeRequest() });
                    continue;
                case 1:
                    ops.Add(new RequestOp { RequestPut = RandomPut() });
                    break;
                case 2:
                    ops.Add(new RequestOp { RequestDeleteRange = RandomDelete() });
                    break;
                case 3 when depth > 0:
                    ops.Add(new RequestOp { RequestTxn = RandomTxn(depth - 1, mayWrite: true) });
                    break;
            }
            mayWrite = false;
        }
    }

    private RangeRequest RandomRangeRequest()
    {
        (string key, string end) = RandomRange();
        return new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), Serializable = _random.Next(2) == 0 };
    }

    private PutRequest RandomPut() => new()
    {
        Key = Bytes(RandomRange().Key),
        Value = Bytes($"{_random.Next(1000)}"),
        Lease = _random.Next(2) == 0 ? 0 : _random.Next(1, 4),
        PrevKv = _random.Next(2) == 0,
    };

    private DeleteRangeRequest RandomDelete()
    {
        (string key, string end) = RandomRange();
        return new DeleteRangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), PrevKv = _random.Next(2) == 0 };
    }

    private (string Key, string RangeEnd) RandomRange()
    {
        string key = $"{PermissionModel.Keys[_random.Next(PermissionModel.Keys.Length)]}";
        // An end that is not above its key would be refused for that, before anybody asks for rights.
        string end = _random.Next(3) switch { 0 => "", 1 => "\0", _ => $"{(char)_random.Next(key[0] + 1, 'h')}" };
        return (key, end);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}

/// <summary>One request of a <see cref="PermissionWorld"/>.</summary>
/// <param name="User">Who makes it; see <see cref="PermissionWorld.Users"/>.</param>
public sealed record PermissionCase(string User, (string Path, IMessage Request) Call, PermissionAnswer Expected);

/// <summary>What a server says of the right to make a request.</summary>
public enum PermissionAnswer
{
    /// <summary>It may still fail for another reason.</summary>
    Allowed,
    Denied,
    NoUser,
    BadToken,
}
