namespace Etcd.Proxy;

/// <summary>How a v2 proxy behaves. Defaults are etcd's.</summary>
public sealed record ProxyOptions
{
    /// <summary>Only GET passes.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>How long a member that did not answer is passed over.</summary>
    public TimeSpan FailureWait { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Between two looks at the cluster's members.</summary>
    public TimeSpan RefreshInterval { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The largest request that the members accept.</summary>
    public int MaxRequestBytes { get; set; }

    /// <summary>A body is kept in memory for the next member. Its encoding can triple the length of a request.</summary>
    internal int MaxBodyBytes => (int)Math.Clamp(3L * MaxRequestBytes, 16 << 20, Array.MaxLength);
}
