using Etcd.Hosting.Discovery;
using Etcd.Proxy.Calls;
using static Etcd.Cli.OptionFlags<Etcd.App.Commands.GrpcProxy.GrpcProxySettings>;

namespace Etcd.App.Commands.GrpcProxy;

/// <summary>What <c>etcd grpc-proxy start</c> was told.</summary>
internal sealed class GrpcProxySettings
{
    private static readonly StartCommand<GrpcProxySettings> s_command = new("grpc-proxy", "start the grpc proxy",
    [
        Text("listen-addr", "127.0.0.1:23790", "listen address", static (o, v) => o.ListenAddress = v),
        Text("metrics-addr", "", "listen for endpoint /metrics requests on an additional interface", static (o, v) => o.MetricsUrl = v),
        Number("max-concurrent-streams", "uint32", uint.MaxValue, "Maximum concurrent streams that each client can open at a time.", static (o, v) => o.MaxConcurrentStreams = v),
        Duration("grpc-keepalive-min-time", "5s", "Minimum interval duration that a client should wait before pinging proxy.", static (o, v) => o.KeepAliveMinTime = v),
        Duration("grpc-keepalive-interval", "2h0m0s", "Frequency duration of server-to-client ping to check if a connection is alive (0 to disable).", static (o, v) => o.KeepAliveInterval = v),
        Duration("grpc-keepalive-timeout", "20s", "Additional duration of wait before closing a non-responsive connection (0 to disable).", static (o, v) => o.KeepAliveTimeout = v),

        List("endpoints", "127.0.0.1:2379", "comma separated etcd cluster endpoints", static (o, v) => o.Endpoints = v),
        Duration("endpoints-auto-sync-interval", "", "etcd endpoints auto sync interval (disabled by default)", static (o, v) => o.AutoSyncInterval = v),
        Text("discovery-srv", "", "domain name to query for SRV records describing cluster endpoints", static (o, v) => o.Discovery.Domain = v),
        Text("discovery-srv-name", "", "service name to query when using DNS discovery", static (o, v) => o.Discovery.Service = v),
        Bool("insecure-discovery", "accept insecure SRV records", static (o, v) => o.Discovery.AcceptsInsecure = v),
        Number("max-send-bytes", "int", 1_572_864, "message send limits in bytes (default value is 1.5 MiB)", static (o, v) => o.MaxSendBytes = v),
        Number("max-recv-bytes", "int", int.MaxValue, "message receive limits in bytes (default value is math.MaxInt32)", static (o, v) => o.MaxReceiveBytes = v),
        Duration("dial-keepalive-time", "", "keepalive time for client(grpc-proxy) connections (default 0, disable).", static (o, v) => o.DialKeepAliveTime = v),
        Duration("dial-keepalive-timeout", "20s", "keepalive timeout for client(grpc-proxy) connections (default 20s).", static (o, v) => o.DialKeepAliveTimeout = v),
        Bool("permit-without-stream", "Enable client(grpc-proxy) to send keepalive pings even with no active RPCs.", static (o, v) => o.PingsWhenIdle = v),

        Text("advertise-client-url", "127.0.0.1:23790", "advertise address to register (must be reachable by client)", static (o, v) => o.Proxy = o.Proxy with { AdvertiseClientUrl = v }),
        Text("resolver-prefix", "", "prefix to use for registering proxy (must be shared with other grpc-proxy members)", static (o, v) => o.Proxy = o.Proxy with { ResolverPrefix = v }),
        Number("resolver-ttl", "int", 0, "specify TTL, in seconds, when registering proxy endpoints", static (o, v) => o.Proxy = o.Proxy with { ResolverTtl = v }),
        Text("namespace", "", "string to prefix to all keys for namespacing requests", static (o, v) => o.Proxy = o.Proxy with { Namespace = v }),
        Bool("experimental-serializable-ordering", "Ensure serializable reads have monotonically increasing store revisions across endpoints.", static (o, v) => o.Proxy = o.Proxy with { OrdersReads = v }),
        Text("experimental-leasing-prefix", "", "leasing metadata prefix for disconnected linearized reads.", static (o, v) => o.LeasingPrefix = v),

        Text("cert", "", "identify secure connections with etcd servers using this TLS certificate file", static (o, v) => o.Cert = v),
        Text("key", "", "identify secure connections with etcd servers using this TLS key file", static (o, v) => o.Key = v),
        Text("cacert", "", "verify certificates of TLS-enabled secure etcd servers using this CA bundle", static (o, v) => o.Discovery.TrustedCaFile = v),
        Bool("insecure-skip-tls-verify", "skip authentication of etcd server TLS certificates (CAUTION: this option should be enabled only for testing purposes)", static (o, v) => o.SkipsTlsVerification = v),

        Text("cert-file", "", "identify secure connections to the proxy using this TLS certificate file", static (o, v) => o.ListenCert = v),
        Text("key-file", "", "identify secure connections to the proxy using this TLS key file", static (o, v) => o.ListenKey = v),
        Text("key-password-file", "", "file with the passwords of encrypted keys, one on each line",
            static (o, v) => o.KeyPasswordFile = v),
        Text("trusted-ca-file", "", "verify certificates of TLS-enabled secure proxy using this CA bundle", static (o, v) => o.ListenCa = v),
        Text("client-crl-file", "", "proxy client certificate revocation list file.", static (o, v) => o.ListenCrl = v),
        Bool("auto-tls", "proxy TLS using generated certificates", static (o, v) => o.AutoTls = v),
        Number("self-signed-cert-validity", "uint", 1u, "The validity period of the proxy certificates, unit is year", static (o, v) => o.SelfSignedYears = v),
        List("listen-cipher-suites", "", "Comma-separated list of supported TLS cipher suites between client/proxy (empty will be auto-populated by Go).", static (o, v) => o.CipherSuites = v),
        Text("tls-min-version", "TLS1.2", "Minimum TLS version supported by grpc proxy. Possible values: TLS1.2, TLS1.3.", static (o, v) => o.TlsMinVersion = v),
        Text("tls-max-version", "", "Maximum TLS version supported by grpc proxy. Possible values: TLS1.2, TLS1.3 (empty defers to Go).", static (o, v) => o.TlsMaxVersion = v),
        Text("data-dir", "default.proxy", "Data directory for persistent data", static (o, v) => o.DataDir = v),

        Bool("experimental-enable-grpc-logging", "logging all grpc requests and responses", static (o, v) => o.Proxy = o.Proxy with { LogsCalls = v }),
        Bool("debug", "Enable debug-level logging for grpc-proxy.", static (o, v) => o.IsVerbose = v),
        Bool("enable-pprof", "Enable runtime profiling data via HTTP server. Address is at client URL + \"/debug/pprof/\"", static (_, _) => { })
            with { NoEffect = "there is no Go runtime to profile here; see /proxy/metrics" },
    ]);

    /// <summary><c>host:port</c>.</summary>
    public string ListenAddress { get; private set; } = "127.0.0.1:23790";

    /// <summary>Where metrics and health are served besides <see cref="ListenAddress"/>; empty: nowhere.</summary>
    public string MetricsUrl { get; private set; } = "";

    public uint MaxConcurrentStreams { get; private set; } = uint.MaxValue;

    public TimeSpan KeepAliveMinTime { get; private set; } = TimeSpan.FromSeconds(5);

    /// <summary>Zero: never.</summary>
    public TimeSpan KeepAliveInterval { get; private set; } = TimeSpan.FromHours(2);

    public TimeSpan KeepAliveTimeout { get; private set; } = TimeSpan.FromSeconds(20);

    /// <summary>The cluster, if DNS does not name it.</summary>
    public IReadOnlyList<string> Endpoints { get; private set; } = ["127.0.0.1:2379"];

    /// <summary>Between two questions for the members' addresses; zero: <see cref="Endpoints"/> stay.</summary>
    public TimeSpan AutoSyncInterval { get; private set; }

    public ClientSrvOptions Discovery { get; } = new();

    public int MaxSendBytes { get; private set; } = 1_572_864;

    public int MaxReceiveBytes { get; private set; } = int.MaxValue;

    /// <summary>Zero: never.</summary>
    public TimeSpan DialKeepAliveTime { get; private set; }

    public TimeSpan DialKeepAliveTimeout { get; private set; } = TimeSpan.FromSeconds(20);

    public bool PingsWhenIdle { get; private set; }

    public GrpcProxyOptions Proxy { get; private set; } = new();

    /// <summary>Refused unless empty.</summary>
    public string LeasingPrefix { get; private set; } = "";

    /// <summary>Shown to the members; its subject must have no common name.</summary>
    public string Cert { get; private set; } = "";

    public string Key { get; private set; } = "";

    public bool SkipsTlsVerification { get; private set; }

    /// <summary>Shown to clients.</summary>
    public string ListenCert { get; private set; } = "";

    public string ListenKey { get; private set; } = "";

    internal string KeyPasswordFile { get; private set; } = "";

    /// <summary>Given, clients must show a certificate of it.</summary>
    public string ListenCa { get; private set; } = "";

    public string ListenCrl { get; private set; } = "";

    public bool AutoTls { get; private set; }

    /// <summary>Life of the pair of <see cref="AutoTls"/>.</summary>
    public uint SelfSignedYears { get; private set; } = 1;

    public IReadOnlyList<string> CipherSuites { get; private set; } = [];

    public string TlsMinVersion { get; private set; } = "";

    public string TlsMaxVersion { get; private set; } = "";

    /// <summary>Keeps the pair of <see cref="AutoTls"/>, and nothing else.</summary>
    public string DataDir { get; private set; } = "default.proxy";

    public bool IsVerbose { get; private set; }

    /// <param name="arguments">All after <c>etcd grpc-proxy</c>.</param>
    public static ParsedCommand<GrpcProxySettings> Read(string[] arguments) => s_command.Read(arguments);
}
