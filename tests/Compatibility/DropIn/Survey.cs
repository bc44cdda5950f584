using System.Net;
using System.Net.Sockets;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf;

namespace DropIn;

/// <summary>Finds out, from outside, where a running member is reachable, whom it serves, and which data it has.</summary>
internal sealed class Survey(Plan plan) : IDisposable
{
    private const string Key = """{"key":"aw=="}""";

    private static readonly string[] s_addresses = ["127.0.0.1", "127.0.0.2", "::1"];

    private static readonly (string Method, string Path, string? Json)[] s_routes =
    [
        ("GET", "/version", null), ("GET", "/health", null), ("GET", "/livez", null), ("GET", "/readyz", null), ("GET", "/metrics", null),
        ("GET", "/debug/vars", null), ("GET", "/debug/pprof/cmdline", null), ("GET", "/console/data/watches", null),
        ("GET", "/v2/keys/", null), ("PUT", "/v2/keys/k?value=v", null), ("GET", "/v2/members", null), ("DELETE", "/v2/members/1", null),
        ("GET", "/v2/stats/self", null), ("GET", "/v2/auth/users", null),
        ("POST", "/v3/kv/range", Key), ("POST", "/v3/kv/deleterange", Key), ("POST", "/v3beta/kv/range", Key),
        ("POST", "/v3/cluster/member/update", """{"ID":1,"peerURLs":["http://127.0.0.1:1"]}"""), ("POST", "/v3/auth/user/list", "{}"),
        ("GET", "/members", null), ("GET", "/raft/probing", null), ("GET", "/downgrade/enabled", null),
    ];

    private static readonly (string Method, IMessage Request)[] s_calls =
    [
        ("KV/Range", new RangeRequest { Key = ByteString.CopyFromUtf8("k") }),
        ("KV/DeleteRange", new DeleteRangeRequest { Key = ByteString.CopyFromUtf8("k") }),
        ("Cluster/MemberList", new MemberListRequest()),
        ("Maintenance/Status", new StatusRequest()),
        ("Maintenance/HashKV", new HashKVRequest()),
        ("Lease/LeaseLeases", new LeaseLeasesRequest()),
        ("Auth/UserList", new AuthUserListRequest()),
    ];

    private readonly Caller _root = new("root", plan.Pki.Issue("root").Load());

    /// <summary>Writes a key, and enables authentication if the plan has it.</summary>
    public async Task WriteAsync(string key)
    {
        if (await LogInAsync() is not { } url)
            return;
        await _root.CallAsync(url, "KV/Put", new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8("v") });
        if (!plan.HasAuthentication || _root.Token is not null)
            return;
        await _root.CallAsync(url, "Auth/UserAdd", new AuthUserAddRequest { Name = "root", Password = "pw" });
        await _root.CallAsync(url, "Auth/UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await _root.CallAsync(url, "Auth/AuthEnable", new AuthEnableRequest());
    }

    public async Task ReadDataAsync(Dictionary<string, string> facts)
    {
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
        if (await LogInAsync() is not { } url || await _root.CallAsync(url, "KV/Range", all) is not { } keys)
            return;
        facts["keys"] = string.Join(' ', RangeResponse.Parser.ParseFrom(keys).Kvs
            .Select(static kv => $"{kv.Key.ToStringUtf8()}@{kv.ModRevision}"));
        byte[]? members = await _root.CallAsync(url, "Cluster/MemberList", new MemberListRequest { Linearizable = true });
        IEnumerable<string> shown = MemberListResponse.Parser.ParseFrom(members ?? []).Members
            .Select(static member => $"{member.Name}={string.Join(',', member.PeerURLs.Concat(member.ClientURLs).Select(WithoutPort))}");
        facts["members"] = string.Join(' ', shown.Order(StringComparer.Ordinal));

        static string WithoutPort(string url) => url[..url.LastIndexOf(':')];
    }

    public async Task ProbeAsync(Dictionary<string, string> facts)
    {
        using var foreign = new TestPki("another CA");
        using Caller anybody = new("no certificate", null), ann = new("ann's certificate", plan.Pki.Issue("ann").Load());
        using Caller outsider = new("another CA's certificate", foreign.Issue("root").Load());
        foreach ((string listener, int port) in new[] { ("client", plan.ClientPort), ("peer", plan.PeerPort), ("third", plan.ThirdPort) })
        {
            string[] hosts = await ReachableAsync(port);
            facts[$"{listener} port reachable at"] = string.Join(' ', hosts);
            if (hosts.Length == 0)
                continue;
            await ProbeAsync(facts, listener, $"http://{hosts[0]}:{port}", anybody);
            foreach (Caller caller in (Caller[])[anybody, ann, outsider])
                await ProbeAsync(facts, listener, $"https://{hosts[0]}:{port}", caller);
        }
    }

    public void Dispose() => _root.Dispose();

    /// <summary>Notes what is served; everything else is closed.</summary>
    private static async Task ProbeAsync(Dictionary<string, string> facts, string listener, string url, Caller caller)
    {
        string how = $"at the {listener} port by {url[..url.IndexOf(':', StringComparison.Ordinal)]} with {caller.Name}";
        // A rejected handshake for each route would take most of the time.
        if (await caller.IsServedAsync(url, "GET", "/version") || await caller.IsServedAsync(url, "GET", "/metrics"))
        {
            foreach ((string method, string path, string? json) in s_routes)
                Note($"{method} {path}", await caller.IsServedAsync(url, method, path, json));
            Note("another host name", await caller.IsServedAsync(url, "GET", "/version", host: "rebound.example"));
        }
        foreach ((string method, IMessage request) in await caller.ReachesGrpcAsync(url) ? s_calls : [])
            Note($"gRPC {method}", await caller.CallAsync(url, method, request) is not null);

        void Note(string route, bool isServed)
        {
            if (isServed)
                facts[$"{route} {how}"] = "served";
        }
    }

    private static async Task<string[]> ReachableAsync(int port)
    {
        List<string> hosts = [];
        foreach (IPAddress address in s_addresses.Select(IPAddress.Parse))
        {
            try
            {
                using var client = new TcpClient(address.AddressFamily);
                await client.ConnectAsync(address, port);
                hosts.Add(address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : $"{address}");
            }
            catch (SocketException)
            {
                // Nobody listens there.
            }
        }
        return [.. hosts];
    }

    /// <returns>The member's client URL; null if it has none that can be reached.</returns>
    private async Task<string?> LogInAsync()
    {
        if (await ReachableAsync(plan.ClientPort) is not [string host, ..])
            return null;
        string url = $"{plan.ClientSchemes[0]}://{host}:{plan.ClientPort}";
        _root.Token = null;
        byte[]? login = await _root.CallAsync(url, "Auth/Authenticate", new AuthenticateRequest { Name = "root", Password = "pw" });
        _root.Token = login is null ? null : AuthenticateResponse.Parser.ParseFrom(login).Token;
        return url;
    }
}
