using System.Numerics;
using System.Security.Cryptography.X509Certificates;
using Etcd.Tls.Material;

namespace Etcd.Tls.Verification;

/// <summary>A certificate of the other side whose chain has been verified.</summary>
/// <param name="Certificate">The leaf.</param>
/// <param name="Chain">Leaf first, up to the trusted certificate.</param>
/// <param name="Authorities">The bundle that it was verified against; null for the system's.</param>
/// <param name="ValidUntil">When the first certificate of the chain expires, UTC.</param>
/// <param name="SentDigest">Identifies the certificates that came with the leaf; empty if none did.</param>
/// <param name="Serials">The serial numbers that must not be on the revocation list.</param>
internal sealed record VerifiedCertificate(
    X509Certificate2 Certificate, IReadOnlyList<X509Certificate2> Chain, AuthorityBundle? Authorities, DateTime ValidUntil,
    byte[] SentDigest, BigInteger[] Serials)
{
    /// <param name="now">UTC.</param>
    public bool Holds(AuthorityBundle? authorities, DateTime now) => ReferenceEquals(Authorities, authorities) && now <= ValidUntil;
}
