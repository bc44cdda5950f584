using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Protocol.Joining;
using Etcd.Server.Peers;

namespace Etcd.Enrollment.Joining;

/// <summary>How a member that has lost its log reaches the others.</summary>
internal interface IRejoinCalls
{
    /// <summary>Sends a join request, with this member's certificate, to members that have a certificate of these CAs.</summary>
    /// <exception cref="JoinException">None has accepted it.</exception>
    Task<JoinResponse> AskAsync(
        IReadOnlyList<string> peerUrls, ClusterAuthority authority, JoinRequest request, CancellationToken cancellationToken);

    /// <summary>Finds out which member responds at a peer URL, and sends it no request.</summary>
    /// <returns>The id in its certificate; null unless a member of these CAs responds.</returns>
    Task<ulong?> IdentifyAsync(string peerUrl, ClusterAuthority authority, CancellationToken cancellationToken);
}

/// <summary>Reaches the other members over the network.</summary>
/// <param name="source">Where the connections come from.</param>
internal sealed class RejoinCalls(ManagedPair identity, PeerSource source, TimeProvider clock) : IRejoinCalls
{
    public Task<JoinResponse> AskAsync(
        IReadOnlyList<string> peerUrls, ClusterAuthority authority, JoinRequest request, CancellationToken cancellationToken) =>
        NewClient(peerUrls, authority).AskAsync(request, cancellationToken);

    public Task<ulong?> IdentifyAsync(string peerUrl, ClusterAuthority authority, CancellationToken cancellationToken) =>
        NewClient([peerUrl], authority).IdentifyAsync(cancellationToken);

    private JoinClient NewClient(IReadOnlyList<string> peerUrls, ClusterAuthority authority)
    {
        byte[][] pins = [.. authority.Trusted.Select(static set => set.Peer.Pin)];
        return new JoinClient([.. Inviter.AddressesOf(peerUrls)], pins, JoinChannel.IdentityOf(identity), clock) { Source = source };
    }
}
