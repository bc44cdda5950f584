using System.Security.Cryptography.X509Certificates;
using Etcd.Protocol.Certificates;

namespace Etcd.Peer;

/// <summary>What the peer port of a member with <c>--ca-dir</c> does beyond etcd's (docs/formats/certificates.md#the-peer-port).</summary>
public interface IManagedPeers
{
    /// <summary>The id of the removed member that a certificate belongs to; 0 if it does not belong to one.</summary>
    ulong RemovedMemberOf(X509Certificate2 certificate);

    /// <summary>Null for a certificate that may call the peer port.</summary>
    string? WhyNoPeer(X509Certificate2 certificate);

    /// <returns>Null if the caller is not a peer.</returns>
    Task<AuthorityReport?> RespondAsync(AuthorityOffer offer, X509Certificate2? caller, CancellationToken cancellationToken);
}
