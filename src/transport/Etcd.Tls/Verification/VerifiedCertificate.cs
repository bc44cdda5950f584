using System.Numerics;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Reading;
using Etcd.Tls.Material;

namespace Etcd.Tls.Verification;

/// <summary>A certificate of the other side whose chain has been verified.</summary>
/// <param name="Certificate">Carries the leaf to the layers above, which get its fields back from <see cref="CertificateFields.Of"/>.
/// </param>
/// <param name="Chain">Leaf first, up to the trusted certificate.</param>
/// <param name="Authorities">The bundle that it was verified against; null for the system's.</param>
/// <param name="SentDigest">Identifies the certificates that came with the leaf; empty if none did.</param>
/// <param name="Serials">The serial numbers that must not be on the revocation list.</param>
internal sealed record VerifiedCertificate(
    X509Certificate2 Certificate, IReadOnlyList<CertificateFields> Chain, AuthorityBundle? Authorities, byte[] SentDigest,
    BigInteger[] Serials)
{
    private readonly DateTime _validFrom = Chain.Max(static link => link.NotBefore), _validUntil = Chain.Min(static link => link.NotAfter);

    public CertificateFields Leaf => Chain[0];

    /// <param name="now">UTC.</param>
    public bool Holds(AuthorityBundle? authorities, DateTime now) =>
        ReferenceEquals(Authorities, authorities) && now >= _validFrom && now <= _validUntil;
}
