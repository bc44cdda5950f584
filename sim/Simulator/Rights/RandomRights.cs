using Etcd.Protocol.Auth;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Model;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.AlarmRequest.Types;
using static Google.Protobuf.ByteString;

namespace Etcd.Simulation.Rights;

/// <summary>A request, and its method, such as <c>KV/Put</c>.</summary>
internal readonly record struct Drawn(string Method, IMessage Request)
{
    /// <summary>An empty message of the type that the method returns.</summary>
    public IMessage NewResponse()
    {
        string name = Method == "KV/RangeStream" ? "RangeStreamResponse" : Request.Descriptor.Name[..^"Request".Length] + "Response";
        return Request.Descriptor.File.FindTypeByName<Google.Protobuf.Reflection.MessageDescriptor>(name).Parser.ParseFrom([]);
    }
}

/// <summary>Draws the requests that put rights to the test. Permissions and requests use the same few keys, so each key is an edge.
/// </summary>
/// <param name="now">The newest state.</param>
internal sealed class RandomRights(SimRandom chance, Func<Moment> now)
{
    public static readonly string[] Users = ["ann", "bob", "cy"], Roles = ["red", "green", "blue"], Passwords = ["one", "two", ""];

    private const long FirstLease = 8_000_000;
    private const ulong NoMember = 12345;

    /// <summary>In their order. The queue of the lock <c>y/c</c> lies between the fifth and the seventh.</summary>
    private static readonly string[] s_keys = ["y/", "y/a", "y/a\0", "y/b", "y/c/", "y/c/x", "y/c0", "y/d", "y0"];

    private static readonly ByteString s_lock = CopyFromUtf8("y/c");

    private int _values;

    /// <summary>What root sends first, so that users have some rights from the start.</summary>
    public IEnumerable<Drawn> SetUp() =>
    [
        .. Roles.Select(static role => Auth(new AuthRoleAddRequest { Name = role })),
        .. Roles.Concat(Roles).Select(role => Auth(new AuthRoleGrantPermissionRequest { Name = role, Perm = Permission() })),
        .. Users.Select(user => Auth(new AuthUserAddRequest { Name = user, Password = Passwords[chance.Below(2)] })),
        .. Users.Concat(Users).Select(user => Auth(new AuthUserGrantRoleRequest { User = user, Role = chance.Pick(Roles) })),
    ];

    public static IEnumerable<Drawn> SwitchOn() =>
    [
        Auth(new AuthUserAddRequest { Name = Access.Root, Options = new UserAddOptions { NoPassword = true } }),
        Auth(new AuthUserGrantRoleRequest { User = Access.Root, Role = Access.Root }),
        Auth(new AuthEnableRequest()),
    ];

    /// <summary>A change or a question about users and roles. What it revokes is mostly in use, and it replaces what is missing.</summary>
    public Drawn Administration()
    {
        Access access = now().Access;
        (string user, string role, string password) = (Name(Users), Name(Roles), chance.OneOf("one", "one", "two", "two", ""));
        Permission granted = access.Roles.GetValueOrDefault(role) is [_, ..] some && chance.Chance(9000) ? chance.Pick(some) : Permission();
        string held = access.Users.GetValueOrDefault(user)?.Roles is [_, ..] roles ? chance.Pick(roles) : role;
        return Auth(chance.Below(40) switch
        {
            < 20 when !access.Users.ContainsKey(user) => new AuthUserAddRequest { Name = user, Password = password },
            < 20 when !access.Roles.ContainsKey(role) => new AuthRoleAddRequest { Name = role },
            < 7 => new AuthRoleGrantPermissionRequest { Name = role, Perm = Permission() },
            < 9 => new AuthRoleGrantPermissionRequest { Name = role, Perm = new(granted) { PermType = Permission().PermType } },
            < 15 => new AuthUserGrantRoleRequest { User = user, Role = chance.Chance(1500) ? Access.Root : role },
            < 21 => new AuthRoleRevokePermissionRequest { Role = role, Key = granted.Key, RangeEnd = granted.RangeEnd },
            < 25 => new AuthUserRevokeRoleRequest { Name = user, Role = held },
            < 30 => new AuthUserChangePasswordRequest { Name = user, Password = password },
            30 => new AuthUserDeleteRequest { Name = user },
            31 => new AuthRoleDeleteRequest { Role = role },
            32 => new AuthUserAddRequest { Name = user, Password = password, Options = new() { NoPassword = chance.Chance(5000) } },
            33 => new AuthRoleAddRequest { Name = role },
            34 or 35 => new AuthUserGetRequest { Name = user },
            36 or 37 => new AuthRoleGetRequest { Role = role },
            38 => chance.OneOf<IMessage>(new AuthUserListRequest(), new AuthRoleListRequest()),
            _ => new AuthStatusRequest(),
        });
    }

    /// <summary>Mostly with the right password.</summary>
    public AuthenticateRequest LogIn(string user) => new()
    {
        Name = user,
        Password = (chance.Chance(8000) ? now().Access.Users.GetValueOrDefault(user)?.Password : null) ?? chance.Pick(Passwords),
    };

    /// <summary>The user's newest token, an old or a forged one, its certificate, a stranger's, or no credentials.</summary>
    public Login PickLogin(string user, List<Login> tokens) => (chance.Below(100), tokens) switch
    {
        ( < 55, [.., var newest]) => newest,
        ( < 68, [_, ..]) => tokens[^chance.Magnitude(1, tokens.Count)],
        ( < 71, [.., var newest]) => Forge(newest),
        ( < 93, _) => Login.ByCertificate(user),
        ( < 95, _) => Login.ByCertificate("stranger"),
        _ => Login.Nobody,
    };

    /// <summary>Any call of a user.</summary>
    public Drawn Call(string user) => chance.Below(100) switch
    {
        < 8 => Administration(),
        < 13 => Maintenance(),
        < 19 => new("Lease/LeaseGrant", new LeaseGrantRequest { ID = Lease(), TTL = chance.Between(3, 8) }),
        _ => NearTheLimit(user, OnKeys, static drawn => drawn.Request),
    };

    /// <param name="lacks">How many rights it should lack; null for none or one.</param>
    public WatchCreateRequest Watch(string user, int? lacks = null) => NearTheLimit(user, () =>
    {
        (ByteString key, ByteString end) = Range();
        return new WatchCreateRequest { Key = key, RangeEnd = end, PrevKv = chance.Chance(5000), StartRevision = Past() };
    }, static watch => watch, lacks);

    /// <summary>A stream other than a watch.</summary>
    public Drawn Stream(string user) => NearTheLimit(user, () => chance.Below(3) switch
    {
        0 => new Drawn("Election/Observe", new LeaderRequest { Name = s_lock }),
        1 => new Drawn("Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = Lease() }),
        _ => new Drawn("KV/RangeStream", Read(widest: s_keys.Length)),
    }, static drawn => drawn.Request, lacks: chance.Chance(7500) ? 0 : 1);

    /// <summary>A change that takes from a user the right to a request, or else a new password.</summary>
    /// <param name="request">Null for any of the user's rights.</param>
    /// <returns>The change, and what gives the right back.</returns>
    public (Drawn Change, Drawn? Undo) Revocation(string user, IMessage? request)
    {
        (KeySpace keys, Access access) = now();
        Account? account = access.Users.GetValueOrDefault(user);
        List<(Drawn Change, Drawn? Undo)> choices = [];
        foreach (string role in account?.Roles ?? [])
        {
            choices.Add((
                Auth(new AuthUserRevokeRoleRequest { Name = user, Role = role }),
                Auth(new AuthUserGrantRoleRequest { User = user, Role = role })));
            choices.AddRange((access.Roles.GetValueOrDefault(role) ?? []).Select(granted => (
                Auth(new AuthRoleRevokePermissionRequest { Role = role, Key = granted.Key, RangeEnd = granted.RangeEnd }),
                (Drawn?)Auth(new AuthRoleGrantPermissionRequest { Name = role, Perm = granted }))));
        }
        choices.RemoveAll(choice => request is not null
            && Need.Of(request, keys).All(need => need.IsMetBy(user, access.Execute(choice.Change.Request)!.After)));
        return choices.Count > 0 && chance.Chance(7000) ? chance.Pick(choices) : (NewPassword(user), null);
    }

    public Drawn NewPassword(string user) => Auth(new AuthUserChangePasswordRequest
    {
        Name = user,
        Password = now().Access.Users.GetValueOrDefault(user)?.Password == "one" ? "two" : "one",
    });

    /// <summary>A write by somebody else, for watches and leases to show.</summary>
    public Drawn Noise() => new("KV/Put", Put());

    /// <summary>A write that a running watch or Observe shows.</summary>
    public Drawn NoiseFor(IMessage? stream)
    {
        Need.Keys queue = Need.ReadQueue(s_lock);
        KeyValue[] keys = now().Keys.Keys;
        ByteString? key = stream is not LeaderRequest ? (stream as WatchCreateRequest)?.Key
            : keys[Ranges.Find(keys, queue.Key, queue.End)].MinBy(static pair => pair.CreateRevision)?.Key ?? queue.Key;
        return key is null ? Noise() : new("KV/Put", new PutRequest { Key = key, Value = Value() });
    }

    private static Drawn Auth(IMessage request) => new(
        "Auth/" + request.Descriptor.Name switch
        {
            "AuthEnableRequest" or "AuthDisableRequest" or "AuthStatusRequest" => request.Descriptor.Name[..^"Request".Length],
            var name => name["Auth".Length..^"Request".Length],
        },
        request);

    /// <summary>Changes a letter that is random in a simple token, and one of the signature in a signed one.</summary>
    private Login Forge(Login real)
    {
        string token = real.Token!;
        int at = real.Proof == Proof.SignedToken ? token.Length - 5 : chance.Below(16);
        return real with { Token = $"{token[..at]}{(token[at] == 'a' ? 'b' : 'a')}{token[(at + 1)..]}", IssuedIn = [] };
    }

    /// <summary>Prefers a request that lacks no right or just one, because any check at all would reject one that lacks many.</summary>
    private T NearTheLimit<T>(string user, Func<T> draw, Func<T, IMessage> requestOf, int? lacks = null)
    {
        (Moment moment, int wanted) = (now(), lacks ?? chance.Below(2));
        T drawn = draw();
        for (int left = lacks is null ? chance.Below(8) : 16; left > 0; left--, drawn = draw())
        {
            if (Need.Of(requestOf(drawn), moment.Keys).Count(need => !need.IsMetBy(user, moment.Access)) == wanted)
                break;
        }
        return drawn;
    }

    private Drawn OnKeys()
    {
        long lease = Lease();
        var leader = new LeaderKey { Name = s_lock, Key = CopyFromUtf8($"y/c/{lease:x}"), Lease = lease };
        leader.Rev = Array.Find(now().Keys.Keys, pair => pair.Key == leader.Key)?.CreateRevision ?? 1;
        return chance.Below(40) switch
        {
            < 7 => new("KV/Put", Put()),
            < 10 => new("KV/DeleteRange", Delete()),
            < 20 => new("KV/Txn", Txn(isReadOnly: chance.Chance(2500), depth: 0)),
            < 25 => new("KV/Range", Read()),
            < 27 => new("KV/RangeStream", Read()),
            27 => new("Lease/LeaseRevoke", new LeaseRevokeRequest { ID = lease }),
            < 30 => new("Lease/LeaseKeepAlive", new LeaseKeepAliveRequest { ID = lease }),
            < 32 => new("Lease/LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = lease, Keys = chance.Chance(8000) }),
            32 => new("Lease/LeaseLeases", new LeaseLeasesRequest()),
            33 => new("Lock/Lock", new LockRequest { Name = s_lock, Lease = lease }),
            34 => new("Lock/Unlock", new UnlockRequest { Key = leader.Key }),
            35 => new("Election/Campaign", new CampaignRequest { Name = s_lock, Lease = lease, Value = Value() }),
            36 => new("Election/Leader", new LeaderRequest { Name = s_lock }),
            37 => new("Election/Observe", new LeaderRequest { Name = s_lock }),
            38 => new("Election/Proclaim", new ProclaimRequest { Leader = leader, Value = Value() }),
            _ => new("Election/Resign", new ResignRequest { Leader = leader }),
        };
    }

    /// <summary>Calls that leave the cluster as it is, also if they are permitted.</summary>
    private Drawn Maintenance() => chance.Below(13) switch
    {
        0 => new("KV/Compact", new CompactionRequest { Revision = now().Keys.Revision + 1_000_000 }),
        1 => new("Maintenance/Status", new StatusRequest()),
        2 => new("Maintenance/Hash", new HashRequest()),
        3 => new("Maintenance/HashKV", new HashKVRequest()),
        4 => new("Maintenance/Alarm", new AlarmRequest { Action = AlarmAction.Get }),
        5 => new("Maintenance/Alarm", new AlarmRequest { Action = AlarmAction.Deactivate, Alarm = AlarmType.Nospace, MemberID = NoMember }),
        6 => new("Maintenance/MoveLeader", new MoveLeaderRequest { TargetID = NoMember }),
        7 => new("Cluster/MemberList", new MemberListRequest { Linearizable = chance.Chance(5000) }),
        8 => new("Cluster/MemberRemove", new MemberRemoveRequest { ID = NoMember }),
        9 => new("Cluster/MemberPromote", new MemberPromoteRequest { ID = NoMember }),
        10 => new("Cluster/MemberUpdate", new MemberUpdateRequest { ID = NoMember, PeerURLs = { "http://192.0.2.99:2380" } }),
        11 => new("Maintenance/Snapshot", new SnapshotRequest()),
        _ => new("Maintenance/Defragment", new DefragmentRequest()),
    };

    private TxnRequest Txn(bool isReadOnly, int depth)
    {
        return new TxnRequest { Compare = { Several(1, Comparison) }, Success = { Several(2, Next) }, Failure = { Several(1, Next) } };

        RequestOp Next() => chance.Below(isReadOnly ? 4 : 9) switch
        {
            < 2 when depth < 2 => new RequestOp { RequestTxn = Txn(isReadOnly, depth + 1) },
            < 4 => new RequestOp { RequestRange = Read() },
            < 6 => new RequestOp { RequestDeleteRange = Delete() },
            _ => new RequestOp { RequestPut = Put() },
        };

        Compare Comparison()
        {
            (ByteString key, ByteString end) = Range();
            return new Compare { Key = key, RangeEnd = end, Version = 0, Result = (Compare.Types.CompareResult)chance.Below(2) };
        }
    }

    private RangeRequest Read(int widest = 3)
    {
        (ByteString key, ByteString end) = Range(widest);
        return new RangeRequest
        {
            Key = key,
            RangeEnd = end,
            Revision = Past(),
            Limit = chance.Chance(2000) ? 1 : 0,
            Serializable = chance.Chance(3000),
            KeysOnly = chance.Chance(2000),
            CountOnly = chance.Chance(2000),
        };
    }

    private PutRequest Put()
    {
        bool ignoresValue = chance.Chance(1000), ignoresLease = chance.Chance(1000);
        return new PutRequest
        {
            Key = CopyFromUtf8(chance.Pick(s_keys)),
            Value = ignoresValue ? Empty : Value(),
            Lease = !ignoresLease && chance.Chance(3500) ? Lease() : 0,
            IgnoreValue = ignoresValue,
            IgnoreLease = ignoresLease,
            PrevKv = chance.Chance(3500),
        };
    }

    private DeleteRangeRequest Delete()
    {
        (ByteString key, ByteString end) = Range();
        return new DeleteRangeRequest { Key = key, RangeEnd = end, PrevKv = chance.Chance(4000) };
    }

    private Permission Permission()
    {
        (ByteString key, ByteString end) = Range(widest: s_keys.Length);
        return new Permission { Key = key, RangeEnd = end, PermType = (Permission.Types.Type)Math.Min(chance.Below(4), 2) };
    }

    private (ByteString Key, ByteString End) Range(int widest = 3)
    {
        int first = chance.Below(s_keys.Length), end = first + chance.Between(chance.Chance(300) ? -1 : 1, widest + 1);
        return (CopyFromUtf8(s_keys[first]), CopyFromUtf8(chance.Chance(3000) ? "" : s_keys.ElementAtOrDefault(end) ?? "\0"));
    }

    /// <summary>An empty name is invalid, and root's is protected.</summary>
    private string Name(string[] names) => chance.Chance(200) ? chance.OneOf("", "nobody") : chance.Pick(names);

    private long Past() => chance.Chance(2500) ? Math.Max(1, now().Keys.Revision - chance.Magnitude(1, 63)) : 0;

    private long Lease() => FirstLease + chance.Below(3);

    private ByteString Value() => CopyFromUtf8($"r{_values++}");

    private IEnumerable<T> Several<T>(int most, Func<T> draw) => Enumerable.Range(0, chance.Below(most + 1)).Select(_ => draw());
}
