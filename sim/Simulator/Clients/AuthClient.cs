using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Requests;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;

namespace Etcd.Simulation.Clients;

/// <summary>Changes users and roles, switches authentication on and off, and writes and watches as one of those users.
/// All members must judge the writes alike, and the watch must get no value that was written after its right ended.</summary>
internal sealed class AuthClient(World world)
{
    private readonly ApiClient _root = new(world, "admin"), _user = new(world, "user") { Slowness = 1000, Token = "" };
    private string _loggedIn = "";
    private WatchConnection? _watch;

    private SimRandom Chance => _root.Chance;

    public void Start() => _root.Start(async () =>
    {
        RandomRequests requests = world.NewRequests(Chance);
        while (!world.LoadIsOver)
        {
            await _root.PauseAsync(Chance.Milliseconds(4, 500));
            _ = SendAsync();
            _ = _user.CallAsync<TxnResponse>("KV/Txn", requests.Txn(isReadOnly: false));
            if (_watch is not { IsOpen: true })
                Watch();
        }
    });

    private Task SendAsync() => new RandomAuthRequests(Chance).Next(maySwitch: !world.Plan.IsManaged) switch
    {
        (_, AuthEnableRequest) => EnableAsync(),
        (_, AuthenticateRequest login) => LogInAsync(login),
        var (method, request) => CallAsync(method, request),
    };

    private async Task EnableAsync()
    {
        await CallAsync("UserAdd", new AuthUserAddRequest { Name = "root", Options = new UserAddOptions { NoPassword = true } });
        await CallAsync("UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        if (!world.LoadIsOver)
            await CallAsync("AuthEnable", new AuthEnableRequest());
    }

    private async Task LogInAsync(AuthenticateRequest request)
    {
        if ((await _root.CallAsync<AuthenticateResponse>("Auth/Authenticate", request)).Value is not { Token: var token })
            return;
        (_loggedIn, _user.Token) = (request.Name, token);
        _watch?.Close();
    }

    private void Watch()
    {
        _watch = new WatchConnection(world, _user, world.PickMember(Chance), response =>
        {
            if (response.Events is [.., var last] && !world.States.MayHaveRead(_loggedIn, last.Kv))
                world.Findings.Add("watch: event without a right", $"\"{_loggedIn}\" got {last}");
            if (response.Canceled)
                _watch!.Close();
        });
        _watch.Send(new WatchRequest { CreateRequest = new() { Key = KvCodec.Bytes("x/003"), RangeEnd = KvCodec.Bytes("x0") } });
    }

    private async Task CallAsync(string method, IMessage request) =>
        await _root.CallAsync<Google.Protobuf.WellKnownTypes.Empty>($"Auth/{method}", request);
}
