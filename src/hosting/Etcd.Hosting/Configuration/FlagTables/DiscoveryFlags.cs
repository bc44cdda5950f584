using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>How a new member finds the others when <c>--initial-cluster</c> does not name them.</summary>
internal static class DiscoveryFlags
{
    private const string Discovery = FlagSections.Discovery;

    public static IReadOnlyList<Setting> All { get; } =
    [
        Text("discovery", Discovery, "", "URL of the discovery service, with the token of this cluster.", static (o, v) => o.Discovery.Url = v) with { Until = "3.6", IsSecret = true },
        OneOf("discovery-fallback", Discovery, ["proxy", "exit"], "What to do when the discovered cluster is full: serve as a v2 proxy in front of it, or exit.", static (o, v) => o.Discovery.Fallback = v),
        Text("discovery-proxy", Discovery, "", "HTTP proxy for connections to the discovery service.", static (o, v) => o.Discovery.Proxy = v) with { Until = "3.6" },
        Text("discovery-srv", Discovery, "", "DNS domain with SRV records that list the first members.", static (o, v) => o.Discovery.SrvDomain = v),
        Text("discovery-srv-name", Discovery, "", "Suffix of the service name in those SRV records.", static (o, v) => o.Discovery.SrvName = v) with { Since = "3.4" },

        Added(List("discovery-endpoints", Discovery, "", "v3 discovery: client URLs of the etcd that stores the tokens.", static (o, v) => o.Discovery.Endpoints = v)),
        Added(Text("discovery-token", Discovery, "", "v3 discovery: the token of the new cluster.", static (o, v) => o.Discovery.Token = v)) with { IsSecret = true },
        Added(Duration("discovery-dial-timeout", Discovery, "2s", "v3 discovery: limit for connecting.", static (o, v) => o.Discovery.DialTimeout = v)),
        Added(Duration("discovery-request-timeout", Discovery, "5s", "v3 discovery: limit for a request.", static (o, v) => o.Discovery.RequestTimeout = v)),
        Added(Duration("discovery-keepalive-time", Discovery, "2s", "v3 discovery: time between two pings.", static (o, v) => o.Discovery.KeepAliveTime = v)),
        Added(Duration("discovery-keepalive-timeout", Discovery, "6s", "v3 discovery: time to wait for the response to a ping.", static (o, v) => o.Discovery.KeepAliveTimeout = v)),
        Added(Bool("discovery-insecure-transport", Discovery, true, "v3 discovery: connect without TLS.", static (o, v) => o.Discovery.InsecureTransport = v)),
        Added(Bool("discovery-insecure-skip-tls-verify", Discovery, false, "v3 discovery: accept any server certificate (for tests).", static (o, v) => o.Discovery.SkipsTlsVerification = v)),
        Added(Text("discovery-cert", Discovery, "", "v3 discovery: client certificate.", static (o, v) => o.Discovery.CertFile = v)),
        Added(Text("discovery-key", Discovery, "", "v3 discovery: key of the client certificate.", static (o, v) => o.Discovery.KeyFile = v)),
        Added(Text("discovery-cacert", Discovery, "", "v3 discovery: CA bundle for verifying the server.", static (o, v) => o.Discovery.TrustedCaFile = v)),
        Added(Text("discovery-user", Discovery, "", "v3 discovery: name, or name:password.", static (o, v) => o.Discovery.User = v)) with { IsSecret = true },
        Added(Text("discovery-password", Discovery, "", "v3 discovery: password, if not in --discovery-user.", static (o, v) => o.Discovery.Password = v)) with { IsSecret = true },
    ];

    private static Setting Added(Setting flag) => flag with { Since = "3.6" };
}
