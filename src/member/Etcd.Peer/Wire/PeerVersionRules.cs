using Etcd.Store.Membership;

namespace Etcd.Peer.Wire;

/// <summary>What another member's version means for the connection.</summary>
internal static class PeerVersionRules
{
    /// <summary>Taken for a member that sends no version: etcd 2.0 sent none.</summary>
    private const string Unsaid = "2.0.0";

    private static readonly ClusterVersion s_lowest = new(3, 0, 0);

    /// <summary>Reads a version header.</summary>
    /// <returns>False if it is not a version.</returns>
    public static bool TryRead(string? header, out ClusterVersion version) =>
        ClusterVersion.TryParse(string.IsNullOrEmpty(header) ? Unsaid : header, out version);

    /// <summary>Whether a member of one version may talk to us at all. Which members may join is decided elsewhere.</summary>
    /// <param name="remote">Its version.</param>
    /// <param name="remoteMinimum">The lowest version that it talks to.</param>
    /// <param name="local">Our version.</param>
    public static bool AreCompatible(ClusterVersion remote, ClusterVersion remoteMinimum, ClusterVersion local) =>
        MinorOf(remote) >= s_lowest && MinorOf(remoteMinimum) <= MinorOf(local);

    private static ClusterVersion MinorOf(ClusterVersion version) => version with { Patch = 0 };
}
