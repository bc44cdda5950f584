using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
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
        var requests = new RandomRequests(world, Chance);
        while (!world.LoadIsOver)
        {
            await _root.PauseAsync(Chance.Milliseconds(4, 500));
            _ = SendAsync(Draw("user"), Draw("role"), Draw("secret"));
            _ = _user.CallAsync<TxnResponse>("KV/Txn", requests.Txn(isReadOnly: false));
            if (_watch is not { IsOpen: true })
                Watch();
        }
    });

    /// <summary>Mostly the same text, so that requests meet. An empty one is invalid in most of them.</summary>
    private string Draw(string kind) => Chance.Chance(300) ? "" : $"{kind}{Chance.Below(5) / 4}";

    private Task SendAsync(string user, string role, string password)
    {
        ByteString key = KvCodec.Bytes(Chance.OneOf("x/", "x/003")), end = KvCodec.Bytes(Chance.OneOf("", "x/002", "x0", "\0"));
        var permission = new Permission { Key = key, RangeEnd = end, PermType = (Permission.Types.Type)Chance.Below(3) };
        return Chance.Below(26) switch
        {
            0 or 1 => CallAsync("UserAdd", new AuthUserAddRequest { Name = user, Password = password }),
            2 or 3 => CallAsync("RoleAdd", new AuthRoleAddRequest { Name = role }),
            4 or 5 or 6 => CallAsync("UserGrantRole", new AuthUserGrantRoleRequest { User = user, Role = role }),
            7 or 8 or 9 => CallAsync("RoleGrantPermission", new AuthRoleGrantPermissionRequest { Name = role, Perm = permission }),
            10 => CallAsync("RoleRevokePermission", new AuthRoleRevokePermissionRequest { Role = role, Key = key, RangeEnd = end }),
            11 => CallAsync("UserRevokeRole", new AuthUserRevokeRoleRequest { Name = user, Role = role }),
            12 => CallAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = user, Password = password }),
            13 => CallAsync("UserDelete", new AuthUserDeleteRequest { Name = user }),
            14 => CallAsync("RoleDelete", new AuthRoleDeleteRequest { Role = role }),
            15 => CallAsync("UserGet", new AuthUserGetRequest { Name = user }),
            16 => CallAsync("RoleGet", new AuthRoleGetRequest { Role = role }),
            17 => CallAsync("UserList", new AuthUserListRequest()),
            18 => CallAsync("RoleList", new AuthRoleListRequest()),
            19 => CallAsync("AuthStatus", new AuthStatusRequest()),
            20 when !world.Plan.IsManaged => CallAsync("AuthDisable", new AuthDisableRequest()),
            21 or 22 when !world.Plan.IsManaged => EnableAsync(),
            _ => LogInAsync(new AuthenticateRequest { Name = user, Password = password }),
        };
    }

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
