using AccessRights.Judging;
using AccessRights.Sending;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Model;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Scheduling;
using Etcd.TestKit;
using Google.Protobuf;

namespace AccessRights;

/// <summary>One seed: its servers, and the callers who visit them, one call after the other.</summary>
internal sealed class Run : IAsyncDisposable
{
    private const int DrawsForEveryKind = 20_000;

    /// <summary>The user that has no role but the one for monitoring.</summary>
    private const string Watchman = "mo";

    private static readonly string[] s_others = [.. RandomRights.Users, Watchman], s_users = [.. s_others, Access.Root];

    private readonly CancellationTokenSource _limit = new(Wait.Limit);
    private readonly History _history = new();
    private readonly Dictionary<string, List<Login>> _tokens = s_users.ToDictionary(static user => user, static _ => new List<Login>());
    private readonly SimRandom _chance;
    private readonly RandomRights _requests;
    private readonly Clients _clients;
    private readonly V3Calls _v3;
    private readonly V2Calls _v2;

    public Run(int seed)
    {
        Servers = new Servers(signsTokens: seed % 2 == 0, isV2Explicit: seed / 2 % 2 == 0);
        _chance = SimRandom.For((ulong)seed, "calls");
        _requests = new RandomRights(_chance, () => _history.Now);
        _clients = new Clients(Servers.Pki, SimRandom.For((ulong)seed, "headers"), _limit.Token);
        _v3 = new V3Calls(_clients, Servers.Main, _history);
        _v2 = new V2Calls(_clients, Servers, _history, _chance);
    }

    public Servers Servers { get; }

    public async Task StartAsync()
    {
        await Servers.StartAsync(_limit.Token);
        await AsRootAsync(new("Auth/UserAdd", new AuthUserAddRequest { Name = Access.Root, Password = RandomRights.Passwords[0] }));
        foreach (Drawn step in _requests.SetUp())
            await AsRootAsync(step);
        await AsRootAsync(new("Auth/RoleAdd", new AuthRoleAddRequest { Name = Access.Monitor }));
        await AsRootAsync(new("Auth/UserAdd", new AuthUserAddRequest { Name = Watchman, Password = RandomRights.Passwords[0] }));
        foreach (string user in (string[])[Watchman, RandomRights.Users[^1]])
            await AsRootAsync(new("Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = user, Role = Access.Monitor }));
        foreach (V2Request step in _v2.SetUp())
            await _v2.CallAsync(Servers.V2Doors[0], step, V2Calls.Root);
    }

    /// <summary>Root changes something, or a request is sent three times: to one door or to several, and mostly by the same user.</summary>
    public async Task StepAsync()
    {
        _limit.CancelAfter(Wait.Limit);
        string user = _chance.Chance(800) ? Access.Root : _chance.Pick(s_others);
        await (_chance.Below(100) switch
        {
            < 15 when !_history.Now.Access.IsOn => SwitchOnAsync(),
            0 => AsRootAsync(new("Auth/AuthDisable", new AuthDisableRequest())),
            < 9 => AsRootAsync(_requests.Administration()),
            < 17 => AsRootAsync(_requests.Noise()),
            < 21 => _v2.CallAsync(Servers.V2Doors[0], _v2.Administration(), V2Calls.Root),
            < 35 when _v2.Draw() is var request =>
                RepeatAsync(Servers.V2Doors, (door, caller) => _v2.CallAsync(door, request, caller), chanceOfPassword: 6000),
            < 40 when _chance.Pick(Page.All) is var page =>
                RepeatAsync(Servers.HttpDoors, (door, caller) => GetAsync(door, page, caller), chanceOfPassword: 2000),
            _ => RepeatCallAsync(DrawCall(user)),
        });

        Task RepeatCallAsync(Drawn call)
        {
            bool aimsAtCache = call is { Method: "KV/Range", Request: RangeRequest { Serializable: true } } && _chance.Chance(5000);
            Door[] doors = aimsAtCache ? Array.FindAll(Servers.V3Doors, static door => door.HasCache) : DoorsFor(call);
            return RepeatAsync(doors, (door, caller) => CallAsync(door, call, caller), chanceOfPassword: 200);
        }

        async Task RepeatAsync(Door[] doors, Func<Door, Caller, Task> send, int chanceOfPassword)
        {
            Door? only = _chance.Chance(4000) ? _chance.Pick(doors) : null;
            for (int turn = 0; turn < 3; turn++)
            {
                Caller caller = await DrawCallerAsync(_chance.Chance(7000) ? user : _chance.Pick(s_users), chanceOfPassword);
                await send(only ?? _chance.Pick(doors), caller);
            }
        }
    }

    /// <summary>Sends each kind of request to each of its paths at each door: as root, a monitor, a user and a stranger. In that
    /// order, a door that keeps credentials or responses gives them to a caller with fewer rights.</summary>
    /// <returns>The paths that were judged.</returns>
    public async Task<HashSet<string>> TourAsync()
    {
        HashSet<string> judged = [];
        async Task VisitAsync(string target, Func<Caller, Task> send)
        {
            _limit.CancelAfter(Wait.Limit);
            await SwitchOnAsync();
            foreach (string user in (string[])[Access.Root, Watchman, RandomRights.Users[0]])
            {
                await send(new Caller(user, await LogInAsync(user, Servers.Main)));
                await SwitchOnAsync();
            }
            await send(new Caller(Caller.Stranger));
            judged.Add(target.Split('?')[0]);
        }

        static T[] OneOfEach<T>(Func<T> draw, Func<T, string> kindOf) =>
            [.. Enumerable.Range(0, DrawsForEveryKind).Select(_ => draw()).DistinctBy(kindOf, StringComparer.Ordinal)];

        foreach ((Page page, Door door) in Page.All.SelectMany(_ => Servers.HttpDoors, ValueTuple.Create))
            await VisitAsync(page.Target, caller => GetAsync(door, page, caller));
        V2Request[] ofV2 = OneOfEach(_v2.Draw, static request => request.Method + request.Target.Split('?')[0]);
        foreach ((V2Request request, Door door) in ofV2.SelectMany(_ => Servers.V2Doors, ValueTuple.Create))
            await VisitAsync(request.Target, caller => _v2.CallAsync(door, request, caller));
        Drawn[] ofV3 =
            OneOfEach(() => DrawCall(RandomRights.Users[0]), static call => call.Method + AccessJudge.IsCheckedLocally(call.Request));
        // The requests about users come last, because they may take the user's password.
        foreach ((Drawn call, Door door) in ofV3.OrderBy(static call => call.Method.StartsWith("Auth/User", StringComparison.Ordinal))
            .SelectMany(DoorsFor, ValueTuple.Create))
        {
            foreach (string path in Clients.PathsOf(call.Method, door.Wire))
                await VisitAsync(path, caller => CallAsync(door, call, caller, path));
        }
        return judged;
    }

    public async ValueTask DisposeAsync()
    {
        await _v3.DisposeAsync();
        _clients.Dispose();
        await Servers.DisposeAsync();
        _limit.Dispose();
    }

    private Drawn DrawCall(string user)
    {
        Drawn call = _chance.Below(100) switch
        {
            < 12 => new("Watch/Watch", new WatchRequest { CreateRequest = _requests.Watch(user) }),
            < 14 => new("Auth/Authenticate", _requests.LogIn(user)),
            < 19 => _chance.Pick(OtherCalls.All),
            _ => _requests.Call(user),
        };
        // No lease may expire during a run, and no request names an address outside it.
        (call.Request as LeaseGrantRequest)?.TTL = 86_400;
        (call.Request as MemberUpdateRequest)?.PeerURLs[0] = Servers.PeerUrl;
        return call;
    }

    /// <summary>A caller with a token or a password often has root's certificate too, which must not count then.</summary>
    private async Task<Caller> DrawCallerAsync(string user, int chanceOfPassword)
    {
        string certificate = _chance.OneOf(user, Access.Root);
        if (_chance.Chance(chanceOfPassword))
            return new Caller(certificate, Basic: (user, _chance.OneOf("one", "two")));
        if (_chance.Chance(6000))
            await LogInAsync(user, _chance.Pick(Servers.V3Doors));
        Login login = _requests.PickLogin(user, _tokens[user]);
        return login.Token is not null ? new Caller(certificate, login) : new Caller(login == Login.Nobody ? Caller.Stranger : login.User);
    }

    /// <summary>Logs in unless the user's newest token still holds.</summary>
    /// <returns>The newest token, if there is any.</returns>
    private async Task<Login?> LogInAsync(string user, Door door)
    {
        Access access = _history.Now.Access;
        if (_tokens[user].LastOrDefault()?.Judge([new Need.AnyUser()], access) != Verdict.Allowed
            && access.IsOn && access.Users.GetValueOrDefault(user)?.Password is { } password)
        {
            await CallAsync(door, new("Auth/Authenticate", new AuthenticateRequest { Name = user, Password = password }), new(user));
        }
        return _tokens[user].LastOrDefault();
    }

    private Door[] DoorsFor(Drawn call) => Array.FindAll(Servers.V3Doors, door => Clients.PathsOf(call.Method, door.Wire).Length > 0);

    private Task GetAsync(Door door, Page page, Caller caller) => page.GetAsync(_clients, door, caller, _history.Now.Access);

    private Task AsRootAsync(Drawn call) => CallAsync(Servers.Main, call, Caller.Root);

    private async Task SwitchOnAsync()
    {
        foreach (Drawn step in _history.Now.Access.IsOn ? [] : RandomRights.SwitchOn())
            await AsRootAsync(step);
    }

    private async Task CallAsync(Door door, Drawn call, Caller caller, string? path = null)
    {
        await PreventWaitingAsync(call);
        IMessage? response = await _v3.CallAsync(door, path ?? _chance.Pick(Clients.PathsOf(call.Method, door.Wire)), call, caller);
        if ((call.Request, response) is (AuthenticateRequest { Name: var user }, AuthenticateResponse { Token: var token }))
            _tokens[user].Add(new Login(Servers.SignsTokens ? Proof.SignedToken : Proof.SimpleToken, user, token, [_history.Now.Access]));
    }

    /// <summary>A candidate waits until the queue is empty, and an observer until it is not.</summary>
    private Task PreventWaitingAsync(Drawn call)
    {
        ByteString? name = (call.Request as LockRequest)?.Name ?? (call.Request as CampaignRequest)?.Name;
        if (name is not null && Need.ReadQueue(name) is var queue)
            return AsRootAsync(new("KV/DeleteRange", new DeleteRangeRequest { Key = queue.Key, RangeEnd = queue.End }));
        return call is { Method: "Election/Observe", Request: LeaderRequest observed }
            ? AsRootAsync(new("KV/Put", new PutRequest { Key = Need.ReadQueue(observed.Name).Key }))
            : Task.CompletedTask;
    }
}
