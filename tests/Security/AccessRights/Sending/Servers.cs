using Etcd.App.Commands.Gateway;
using Etcd.App.Commands.GrpcProxy;
using Etcd.Foundation.Logging;
using Etcd.Hosting;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.V2Proxying;
using Etcd.Simulation.Model;
using Etcd.TestKit;

namespace AccessRights.Sending;

/// <summary>One member with every kind of client port, and the three proxies in front of it.</summary>
internal sealed class Servers(bool signsTokens, bool isV2Explicit) : IAsyncDisposable
{
    private readonly Stack<IRunningServer> _running = [];
    private readonly string _plain = NewUrl("http"), _secure = NewUrl("https"), _password = NewUrl("http");
    private readonly string _securePassword = NewUrl("https"), _grpcProxy = NewUrl("http"), _gateway = NewUrl("https");
    private readonly string _v2Proxy = NewUrl("http");

    public bool SignsTokens => signsTokens;

    public bool IsV2Explicit => isV2Explicit;

    public TestPki Pki { get; } = new();

    public string PeerUrl { get; } = NewUrl("http");

    public EtcdServer Member { get; private set; } = null!;

    /// <summary>The door by which root prepares calls, and reads what they have done.</summary>
    public Door Main => new("gRPC over TLS", _secure, Wire.Grpc) { PassesCertificate = true };

    public Door[] V3Doors => field ??=
    [
        Main,
        new("gRPC", _plain, Wire.Grpc),
        new("JSON", _plain, Wire.Json),
        new("JSON over TLS", _secure, Wire.Json) { PassesCertificate = true },
        new("WebSocket", _plain, Wire.WebSocket),
        new("WebSocket over TLS", _secure, Wire.WebSocket) { PassesCertificate = true },
        new("gRPC at a password port", _securePassword, Wire.Grpc) { IsPasswordPort = true },
        new("JSON at a password port", _password, Wire.Json) { IsPasswordPort = true },
        new("WebSocket at a password port", _password, Wire.WebSocket) { IsPasswordPort = true },
        new("the gRPC proxy", _grpcProxy, Wire.Grpc) { HasCache = true },
        new("gRPC through the gateway", _gateway, Wire.Grpc) { PassesCertificate = true },
    ];

    public Door[] HttpDoors => field ??=
    [
        new("HTTP", _plain, Wire.Json),
        new("HTTPS", _secure, Wire.Json) { PassesCertificate = true },
        new("HTTPS through the gateway", _gateway, Wire.Json) { PassesCertificate = true },
        new("HTTPS at a password port", _securePassword, Wire.Json) { IsPasswordPort = true },
    ];

    public Door[] V2Doors => field ??= [.. HttpDoors, new("the v2 proxy", _v2Proxy, Wire.Json)];

    /// <summary>Tokens outlive every run. The v2 proxy has root's certificate, which must not count for its clients.</summary>
    public async Task StartAsync(CancellationToken limit)
    {
        (TestPair server, TestPair root) = (Pki.Issue(), Pki.Issue(Access.Root));
        string tokens = signsTokens ? $"jwt,priv-key={Pki.Write("secret", "a secret for tests")},sign-method=HS256,ttl=24h" : "simple";
        Directory.CreateDirectory($"{Pki.Folder}/archive");
        string[] shared = [$"--initial-cluster=etcd-0={PeerUrl}", $"--trusted-ca-file={Pki.CaFile}"];
        _running.Push(Member = await EtcdServer.StartAsync(Parse(
        [
            .. shared, "--name=etcd-0", $"--data-dir={Pki.Folder}/member", "--unsafe-no-fsync", "--bcrypt-cost=4", "--enable-pprof",
            $"--listen-peer-urls={PeerUrl}", $"--initial-advertise-peer-urls={PeerUrl}", $"--archive-url=file://{Pki.Folder}/archive",
            $"--listen-client-urls={_plain},{_secure}", $"--advertise-client-urls={_secure}",
            "--statefulset", $"--statefulset-password-urls={_password},{_securePassword}",
            $"--cert-file={server.Cert}", $"--key-file={server.Key}", "--client-cert-auth",
            $"--auth-token={tokens}", "--auth-token-ttl=86400", .. isV2Explicit ? ["--enable-v2"] : (string[])[],
        ]), Logger.None, limit));
        string[] ofGrpcProxy = [.. Between(_grpcProxy, _plain), "--advertise-client-url="];
        _running.Push(await GrpcProxyServer.StartAsync(GrpcProxySettings.Read(ofGrpcProxy).Options!, Logger.None, limit));
        _running.Push(await GatewayServer.StartAsync(GatewayOptions.Read(Between(_gateway, _secure)).Options!, Logger.None, limit));
        _running.Push(await V2ProxyServer.StartAsync(Parse(
        [
            .. shared, "--proxy=on", $"--data-dir={Pki.Folder}/proxy", $"--listen-client-urls={_v2Proxy}",
            $"--cert-file={root.Cert}", $"--key-file={root.Key}",
        ]), Logger.None, limit));
    }

    public async ValueTask DisposeAsync()
    {
        while (_running.TryPop(out IRunningServer? server))
            await server.DisposeAsync();
        Pki.Dispose();
    }

    private static string NewUrl(string scheme) => $"{scheme}://127.0.0.1:{Ports.Next()}";

    private static string[] Between(string own, string member) =>
        ["start", $"--listen-addr={new Uri(own).Authority}", $"--endpoints={new Uri(member).Authority}"];

    private static ServerOptions Parse(string[] flags)
    {
        ParsedCommandLine parsed = CommandLine.Parse(flags, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        return parsed.Options;
    }
}
