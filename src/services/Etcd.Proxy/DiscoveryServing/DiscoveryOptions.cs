namespace Etcd.Proxy.DiscoveryServing;

/// <summary>How a discovery service is set up.</summary>
public sealed record DiscoveryOptions
{
    /// <summary>Client URLs of the etcd that keeps the tokens: scheme, host and port; its v2 API must be on.</summary>
    public required IReadOnlyList<Uri> Backing { get; init; }

    /// <summary>Written before a token in the answer of <c>/new</c>; empty: the address that the caller used.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Life of a token and of all that enters it; zero: for ever.</summary>
    public TimeSpan TokenTtl { get; init; }
}
