namespace Etcd.Proxy.Calls;

/// <summary>How a gRPC proxy behaves. Defaults are etcd's.</summary>
public sealed record GrpcProxyOptions
{
    /// <summary>What clients are told when they ask for the members; empty: the real members.</summary>
    public string AdvertiseClientUrl { get; init; } = "127.0.0.1:23790";

    /// <summary>Prefix of the keys under which the proxies of a cluster register; empty: they do not.</summary>
    public string ResolverPrefix { get; init; } = "";

    /// <summary>Seconds for which a proxy that died stays on that list; positive if there is a list.</summary>
    public long ResolverTtl { get; init; }

    /// <summary>Put before every key; empty: clients see all keys.</summary>
    public string Namespace { get; init; } = "";

    /// <summary>Members whose endpoint has no scheme are spoken to over TLS.</summary>
    public bool MembersUseTls { get; init; }

    /// <summary>No serializable read shows an older store than another answer before.</summary>
    public bool OrdersReads { get; init; }

    /// <summary>A log line for each call: the client, the method, the size of the request.</summary>
    public bool LogsCalls { get; init; }
}
