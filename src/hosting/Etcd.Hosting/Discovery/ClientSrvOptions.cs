namespace Etcd.Hosting.Discovery;

/// <summary>How a proxy finds the cluster's client URLs in DNS.</summary>
internal sealed class ClientSrvOptions
{
    /// <summary>Empty: DNS is not asked.</summary>
    public string Domain { get; internal set; } = "";

    /// <summary>Added to the service name after a dash; may be empty.</summary>
    public string Service { get; internal set; } = "";

    /// <summary>Take all records as they are.</summary>
    public bool AcceptsInsecure { get; internal set; }

    /// <summary>PEM bundle that discovered servers must prove to be signed by; empty: they need not prove anything.</summary>
    public string TrustedCaFile { get; internal set; } = "";
}
