namespace Etcd.Peer.Wire;

/// <summary>Names of the headers of raft's requests (docs/formats/peer.md#headers).</summary>
internal static class PeerHeaders
{
    /// <summary>Id of the sender, in hex.</summary>
    public const string From = "X-Server-From";

    /// <summary>Id of the receiver, in hex.</summary>
    public const string To = "X-Raft-To";

    /// <summary>Version of the sender.</summary>
    public const string Version = "X-Server-Version";

    /// <summary>Lowest cluster version that the sender can take part in.</summary>
    public const string MinClusterVersion = "X-Min-Cluster-Version";

    /// <summary>In hex.</summary>
    public const string ClusterId = "X-Etcd-Cluster-ID";

    /// <summary>Where the sender can be reached, comma separated.</summary>
    public const string PeerUrls = "X-PeerURLs";

    /// <summary>What every member since 3.1 sends as <see cref="MinClusterVersion"/>.</summary>
    public const string LowestClusterVersion = "3.0.0";
}
