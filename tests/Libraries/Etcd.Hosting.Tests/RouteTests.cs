using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>Every HTTP route of every listener, with the right that it needs while authentication is on. A path in the sources that is
/// not declared here fails. The gRPC methods, which the JSON gateway calls too, are in <c>AccessTests</c> of Etcd.Api.Tests.</summary>
public sealed partial class RouteTests : IDisposable
{
    private const string Peer = """{"peerURLs":["http://127.0.0.1:9"]}""";

    private static readonly Route[] s_routes =
    [
        new("GET", "/version", Right.Nothing, Listeners.Client | Listeners.Peer),
        new("GET", "/debug/vars", Right.Nothing),
        new("GET", "/console/", Right.Nothing),
        new("POST", "/console/logout", Right.Nothing),
        new("GET", "/metrics", Right.Nothing, Listeners.Client | Listeners.Metrics),
        new("GET", "/health", Right.Nothing, Listeners.Client | Listeners.Metrics),
        new("GET", "/livez", Right.Nothing, Listeners.Client | Listeners.Metrics),
        new("GET", "/readyz", Right.Nothing, Listeners.Client | Listeners.Metrics),

        new("GET", "/console/events", Right.User),
        new("GET", "/console/events/raft", Right.User),
        new("GET", "/console/data/watches", Right.User),
        new("GET", "/console/data/limits", Right.User),
        new("GET", "/console/data/user", Right.User),
        new("GET", "/console/data/scenes", Right.User),
        new("GET", "/console/data/frames", Right.User),
        new("POST", "/v3/cluster/member/list", Right.User, Body: "{}"),
        new("POST", "/v3beta/cluster/member/list", Right.User, Body: "{}"),

        new("GET", "/console/data/security", Right.Monitor),
        new("GET", "/console/data/clients", Right.Monitor),
        new("GET", "/console/data/problems", Right.Monitor),
        new("GET", "/console/data/top?ms=1", Right.Monitor),
        new("GET", "/debug/pprof/cmdline", Right.Root),
        new("GET", "/v2/keys/", Right.Root),
        new("HEAD", "/v2/keys/", Right.Root),
        new("PUT", "/v2/keys/a?value=1", Right.Root),
        new("GET", "/v2/keys/a?wait=true", Right.Root),
        new("POST", "/v2/keys/queue?value=1", Right.Root),
        new("DELETE", "/v2/keys/a", Right.Root),
        new("GET", "/v2/machines", Right.Root),
        new("GET", "/v2/members", Right.Root),
        new("GET", "/v2/members/leader", Right.Root),
        new("POST", "/v2/members", Right.Root, Body: "{}"),
        new("PUT", "/v2/members/1", Right.Root, Body: Peer),
        new("DELETE", "/v2/members/1", Right.Root),
        new("GET", "/v2/stats/self", Right.Root),
        new("GET", "/v2/stats/leader", Right.Root),
        new("GET", "/v2/stats/store", Right.Root),
        new("GET", "/v2/auth/enable", Right.Root),
        new("PUT", "/v2/auth/enable", Right.Root),
        new("GET", "/v2/auth/users", Right.Root),
        new("PUT", "/v2/auth/users/eve", Right.Root, Body: """{"user":"eve","password":"p"}"""),
        new("GET", "/v2/auth/roles", Right.Root),
        new("DELETE", "/v2/auth/roles/guest", Right.Root),

        new("GET", "/members", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/members/hashkv", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/members/key", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/members/archive", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/members/fitness", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/members/session", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/members/condition", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/members/database", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/members/promote/1", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/leases", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/leases/internal", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/leases/batch", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/downgrade/enabled", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/raft", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/raft/probing", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/raft/snapshot", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/raft/snapshot/part", Right.PeerCertificate, Listeners.Peer),
        new("POST", "/raft/snapshot/message", Right.PeerCertificate, Listeners.Peer),
        new("GET", "/raft/stream/message/1", Right.PeerCertificate, Listeners.Peer),

        // Only with --ca-dir; ManagedClusterTests of Etcdctl.Tests has its callers.
        new("POST", "/authority", Right.PeerCertificate, Listeners.ManagedPeer),

        // Only with --statefulset; the tests in Pods/ have its callers.
        new("POST", "/members/pod", Right.PeerCertificate, Listeners.PodPeer),

        // What the proxies and the discovery service serve themselves. They have no users; members check what they pass on.
        new("GET", "/proxy/metrics", Right.Nothing, Listeners.OtherProgram),
        new("GET", "/proxy/health", Right.Nothing, Listeners.OtherProgram),
        new("GET", "/v2/config/local/proxy", Right.Nothing, Listeners.OtherProgram),
        new("GET", "/new", Right.Nothing, Listeners.OtherProgram),
        new("GET", "/robots.txt", Right.Nothing, Listeners.OtherProgram),
    ];

    private readonly TestPki _pki = new();
    private readonly int _client = Ports.Next(), _http = Ports.Next(), _secure = Ports.Next();
    private readonly int _metrics = Ports.Next(), _peer = Ports.Next();

    private enum Right
    {
        Nothing,
        User,
        Monitor,
        Root,
        PeerCertificate,
    }

    [Flags]
    private enum Listeners
    {
        Client = 1,
        Metrics = 2,
        Peer = 4,
        OtherProgram = 8,
        ManagedPeer = 16,
        PodPeer = 32,
    }

    [Fact]
    public void EveryPathInTheSources_IsDeclared()
    {
        string[] folders =
        [
            "src/services/Etcd.Api", "src/services/Etcd.Console", "src/member/Etcd.Peer", "src/services/Etcd.Proxy",
            "src/hosting/Etcd.Hosting", "apps/etcd/Commands/Discovery", "apps/etcd/Commands/Gateway", "apps/etcd/Commands/GrpcProxy",
        ];
        string[] paths = [.. folders.Select(static folder => Path.Combine(Golden.Root, "../..", folder))
            .SelectMany(static folder => Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories))
            .Where(static file => !file.Contains("/obj/", StringComparison.Ordinal))
            // Those commands name files, and serve nothing.
            .Where(static file => !file.Contains("/Setup/", StringComparison.Ordinal))
            .Where(static file => !file.Contains("/Bitnami/", StringComparison.Ordinal))
            .Where(static file => !file.Contains("/Restarting/", StringComparison.Ordinal))
            .SelectMany(static file => PathLiteral().Matches(File.ReadAllText(file)).Select(static match => match.Groups["path"].Value))];
        Assert.Contains("/v2/members", paths);
        Assert.Empty(paths.Distinct().Where(static path => !s_routes.Any(route => Declares(route.Target, path))).ToList());

        // The console's paths are relative to its root.
        static bool Declares(string target, string path) =>
            Regex.IsMatch(target, $"^(/console)?{Regex.Escape(path.TrimEnd('/'))}($|[/?])", RegexOptions.None, TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task EveryRoute_UnderAuthentication_AdmitsOnlyCallersWithItsRight()
    {
        await using EtcdServer server = await StartAsync();
        using HttpClient http = NewClient(), member = NewClient("member");
        string client = $"http://127.0.0.1:{_client}", peer = $"https://127.0.0.1:{_peer}";
        string token = await EnableAuthenticationAsync(http);
        (string rootToken, string monitorToken) = (await LogInAsync(http, "root"), await LogInAsync(http, "mo"));
        List<string> wrong = [];
        foreach (Route route in s_routes)
        {
            bool isForClients = route.On.HasFlag(Listeners.Client), isUser = route.Right == Right.User;
            await ExpectAsync(http, client, route, null, !isForClients ? "absent" : route.Right == Right.Nothing ? "served" : "denied");
            await ExpectAsync(http, $"http://127.0.0.1:{_metrics}", route, null, route.On.HasFlag(Listeners.Metrics) ? "served" : "absent");
            await ExpectAsync(member, peer, route, null, route.On.HasFlag(Listeners.Peer) ? "served" : "absent");
            if (route.On.HasFlag(Listeners.Peer))
                await Assert.ThrowsAsync<HttpRequestException>(() => OutcomeAsync(http, peer, route, null));
            if (!isForClients || route.Right == Right.Nothing)
                continue;
            await ExpectAsync(http, client, route, token, isUser ? "served" : "denied");
            await ExpectAsync(http, client, route, monitorToken, route.Right == Right.Root ? "denied" : "served");
            await ExpectAsync(http, client, route, Basic("ann:pw"), "denied");
            await ExpectAsync(http, client, route, Basic("mo:pw"), "denied");
            await ExpectAsync(http, client, route,
                isUser ? token : route.Right == Right.Monitor ? rootToken : Basic("root:pw"), "served");
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));

        async Task ExpectAsync(HttpClient caller, string url, Route route, string? authorization, string expected)
        {
            if (await OutcomeAsync(caller, url, route, authorization) is var outcome && outcome != expected)
                wrong.Add($"{route.Method} {url}{route.Target} with {authorization ?? "no credentials"}: {outcome}, not {expected}");
        }
    }

    [Fact]
    public async Task CommandLine_UnderAuthentication_IsShownToRootAlone()
    {
        await using EtcdServer server = await StartAsync();
        using HttpClient http = NewClient(), root = NewClient("root"), monitor = NewClient("mo");
        const string Hidden = "\"cmdline\": []";
        Assert.DoesNotContain(Hidden, await http.GetStringAsync($"http://127.0.0.1:{_client}/debug/vars"), StringComparison.Ordinal);
        await EnableAuthenticationAsync(http);
        Assert.Contains(Hidden, await http.GetStringAsync($"http://127.0.0.1:{_client}/debug/vars"), StringComparison.Ordinal);
        Assert.Contains(Hidden, await monitor.GetStringAsync($"https://127.0.0.1:{_secure}/debug/vars"), StringComparison.Ordinal);
        Assert.DoesNotContain(Hidden, await root.GetStringAsync($"https://127.0.0.1:{_secure}/debug/vars"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("root", null, "served")]
    [InlineData("ann", null, "denied")]
    [InlineData("root", "X-Forwarded-For", "denied")]
    [InlineData("root", "Origin", "denied")]
    public async Task V2_ByCertificate_AdmitsRootInItsOwnName(string name, string? header, string outcome)
    {
        await using EtcdServer server = await StartAsync("--cors=*");
        using HttpClient http = NewClient(name);
        await EnableAuthenticationAsync(http);
        if (header is not null)
            http.DefaultRequestHeaders.Add(header, "somebody.example");
        Assert.Equal(outcome, await OutcomeAsync(http, $"https://127.0.0.1:{_secure}", new("PUT", "/v2/keys/a", Right.Root), null));
    }

    [Fact]
    public async Task V2_WithTheFlagAndOnAListenerOfItsOwn_LeavesOnlyKeysOpen()
    {
        await using EtcdServer server = await StartAsync("--enable-v2", $"--listen-client-http-urls=http://127.0.0.1:{_http}");
        using HttpClient http = NewClient();
        string url = $"http://127.0.0.1:{_http}";
        await EnableAuthenticationAsync(http, _http);
        Assert.Equal("served", await OutcomeAsync(http, url, new("PUT", "/v2/keys/a", Right.Nothing), null));
        Assert.Equal("denied", await OutcomeAsync(http, url, new("POST", "/v2/members", Right.Root, Body: Peer), null));
    }

    [Theory]
    [InlineData("POST", "/v3/watch", """{"create_request":{"key":"aw=="}}""")]
    [InlineData("POST", "/v3/lease/keepalive", """{"ID":1}""")]
    [InlineData("POST", "/v3/maintenance/snapshot", "{}")]
    [InlineData("GET", "/v2/keys/a?wait=true&stream=true", null)]
    [InlineData("GET", "/console/events", null)]
    public async Task StreamedResponse_TellsNginxNotToBuffer(string method, string target, string? body)
    {
        await using EtcdServer server = await StartAsync();
        using HttpClient http = NewClient();
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://127.0.0.1:{_client}{target}");
        request.Content = body is null ? null : new StringContent(body);
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(["no"], response.Headers.GetValues("X-Accel-Buffering"));
    }

    [Fact]
    public async Task Metrics_AfterHttpCalls_HaveGosLines()
    {
        await using EtcdServer server = await StartAsync();
        using HttpClient http = NewClient();
        string url = $"http://127.0.0.1:{_client}";
        await OutcomeAsync(http, url, new("POST", "/v3/kv/put", Right.Nothing, Body: """{"key":"aw=="}"""), null);
        await OutcomeAsync(http, url, new("PUT", "/v2/keys/a?prevValue=1", Right.Nothing), null);
        await OutcomeAsync(http, url, new("GET", "/v2/keys/?recursive=true", Right.Nothing), null);
        await OutcomeAsync(http, url, new("GET", "/v2/keys/a?wait=true", Right.Nothing), null);
        string[] lines = (await http.GetStringAsync(url + "/metrics")).Split('\n');
        Assert.Contains(
            """grpc_server_handled_total{grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"} 1""", lines);
        Assert.Contains("""etcd_debugging_store_writes_total{action="compareAndSwap"} 1""", lines);
        Assert.Contains("""etcd_debugging_store_reads_total{action="getRecursive"} 1""", lines);
        Assert.Contains("etcd_debugging_store_watch_requests_total 1", lines);
    }

    [Fact]
    public async Task Metrics_OnceThereIsAV2Key_HaveTheV2Index()
    {
        await using EtcdServer server = await StartAsync();
        using HttpClient http = NewClient();
        string url = $"http://127.0.0.1:{_client}";
        Assert.Contains("etcd_server_v2_index 0", (await http.GetStringAsync(url + "/metrics")).Split('\n'));

        using HttpResponseMessage written = await http.PutAsync(url + "/v2/keys/a?value=1", content: null);

        string index = written.EnsureSuccessStatusCode().Headers.GetValues("X-Etcd-Index").Single();
        string[] lines = (await http.GetStringAsync(url + "/metrics")).Split('\n');
        Assert.Contains($"etcd_server_v2_index {index}", lines);
        string hash = Assert.Single(lines, static line => line.StartsWith("etcd_server_v2_hash ", StringComparison.Ordinal));
        Assert.NotEqual("etcd_server_v2_hash 0", hash);
    }

    public void Dispose() => _pki.Dispose();

    private static string Basic(string login) => "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes(login));

    private static async Task<string> OutcomeAsync(HttpClient http, string url, Route route, string? authorization)
    {
        using var request = new HttpRequestMessage(new HttpMethod(route.Method), url + route.Target);
        if (route.Body is not null)
            request.Content = new StringContent(route.Body, new MediaTypeHeaderValue("application/json"));
        if (authorization is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        string problem = response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync();
        bool isAbsent = response.StatusCode == HttpStatusCode.NotFound && problem is "404 page not found\n" or "";
        return response.IsSuccessStatusCode ? "served"
            : response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                || problem.Contains("user name is empty", StringComparison.Ordinal)
                ? route.Right == Right.PeerCertificate ? "served" : "denied" // A promotion needs root's token as well.
            : isAbsent ? "absent" : "served";
    }

    /// <returns>The token of ann, who has no role.</returns>
    private async Task<string> EnableAuthenticationAsync(HttpClient http, int? port = null)
    {
        await PostAsync("user/add", """{"name":"root","password":"pw"}""");
        await PostAsync("user/add", """{"name":"ann","password":"pw"}""");
        await PostAsync("user/grant", """{"user":"root","role":"root"}""");
        await PostAsync("user/add", """{"name":"mo","password":"pw"}""");
        await PostAsync("role/add", """{"name":"etcd:monitor"}""");
        await PostAsync("user/grant", """{"user":"mo","role":"etcd:monitor"}""");
        await PostAsync("enable", "{}");
        return await LogInAsync(http, "ann", port);

        Task PostAsync(string path, string json) => CallAuthAsync(http, path, json, port);
    }

    private async Task<string> LogInAsync(HttpClient http, string name, int? port = null)
    {
        string response = await CallAuthAsync(http, "authenticate", $$"""{"name":"{{name}}","password":"pw"}""", port);
        using var login = System.Text.Json.JsonDocument.Parse(response);
        return login.RootElement.GetProperty("token").GetString()!;
    }

    private async Task<string> CallAuthAsync(HttpClient http, string path, string json, int? port)
    {
        using var content = new StringContent(json);
        using HttpResponseMessage response = await http.PostAsync($"http://127.0.0.1:{port ?? _client}/v3/auth/{path}", content);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    private Task<EtcdServer> StartAsync(params string[] flags)
    {
        TestPair pair = _pki.Issue();
        string[] arguments =
        [
            $"--data-dir={Path.Combine(_pki.Folder, "data")}", "--unsafe-no-fsync", "--bcrypt-cost=4", "--enable-pprof",
            $"--listen-client-urls=http://127.0.0.1:{_client},https://127.0.0.1:{_secure}",
            $"--advertise-client-urls=http://127.0.0.1:{_client}",
            $"--listen-peer-urls=https://127.0.0.1:{_peer}", $"--initial-advertise-peer-urls=https://127.0.0.1:{_peer}",
            $"--listen-metrics-urls=http://127.0.0.1:{_metrics}",
            $"--cert-file={pair.Cert}", $"--key-file={pair.Key}", $"--trusted-ca-file={_pki.CaFile}", "--client-cert-auth",
            $"--peer-cert-file={pair.Cert}", $"--peer-key-file={pair.Key}", $"--peer-trusted-ca-file={_pki.CaFile}",
            "--peer-client-cert-auth", .. flags,
        ];
        ParsedCommandLine parsed = CommandLine.Parse(arguments, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        return EtcdServer.StartAsync(parsed.Options, Logger.None, TestContext.Current.CancellationToken);
    }

    private HttpClient NewClient(string? commonName = null)
    {
        var chain = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        chain.CustomTrustStore.ImportFromPem(_pki.CaPem);
        var tls = new SslClientAuthenticationOptions { CertificateChainPolicy = chain };
        if (commonName is not null)
            tls.ClientCertificateContext = _pki.Issue(commonName).LoadForTls();
        return new HttpClient(new SocketsHttpHandler { SslOptions = tls, UseProxy = false, ResponseDrainTimeout = TimeSpan.Zero });
    }

    /// <summary>A string that begins with a slash, other than a file of the system or a gRPC method.</summary>
    [GeneratedRegex("""(?<!\\)"(?<path>/(?!proc/|sys/|dev/|etc/|var/|etcdserverpb\.|grpc\.|v2/keys/_etcd)[a-z][a-z0-9./_-]*)["{]""")]
    private static partial Regex PathLiteral();

    private sealed record Route(string Method, string Target, Right Right, Listeners On = Listeners.Client, string? Body = null);
}
