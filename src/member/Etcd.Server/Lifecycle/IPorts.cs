using Etcd.Protocol.Certificates;
using Etcd.Server.Peers;

namespace Etcd.Server.Lifecycle;

/// <summary>The listeners and outgoing connections of one run, real or simulated. Each method adds what it opens to the run's
/// lifetime.</summary>
public interface IPorts
{
    /// <summary>Takes the addresses, loads TLS and opens keys and archive. A mistake in them shows before the data is touched.</summary>
    Task<MemberSurroundings> ReserveAsync(MemberOptions setup);

    /// <summary>Whether a URL resolves to an address on which the peer port will listen.</summary>
    Task<bool> LeadsToPeerPortAsync(string url);

    Task OpenPeerPortAsync(PortServices services);

    Task OpenClientPortAsync();

    /// <summary>Tells load balancers and the host that the member is ready.</summary>
    void ReportServing();

    /// <summary>Closes the client port for the rest of the run, and lets its requests finish.</summary>
    Task DrainClientsAsync();

    /// <summary>Sends a step of a CA rotation to another member.</summary>
    Task<AuthorityReport?> OfferAuthorityAsync(string peerUrl, AuthorityOffer offer, CancellationToken cancellationToken);
}

/// <summary>What a member needs from its host to start.</summary>
/// <param name="Options">With the keys, the archive and the result of a discovery.</param>
public sealed record MemberSurroundings(MemberOptions Options, PeerLinks Peers, IMemberObserver Observer);
