using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;

namespace Etcd.Certificates.Names;

/// <summary>The names of a certificate as <see cref="ChainVerifier"/> sees them. Whatever a name decides, it comes from here.</summary>
public sealed class CertificateNames
{
    private static readonly CertificateNames s_none = new(new byte[] { DerReader.Sequence, 0 }, "", []);

    internal CertificateNames(ReadOnlyMemory<byte> subject, string commonName, IReadOnlyList<AlternativeName> alternative) =>
        (Subject, CommonName, Alternative) = (subject, commonName, alternative);

    /// <summary>DER.</summary>
    public ReadOnlyMemory<byte> Subject { get; }

    /// <summary>Empty if the subject has none.</summary>
    public string CommonName { get; }

    public IReadOnlyList<AlternativeName> Alternative { get; }

    /// <summary>A certificate that the verifier cannot read has no names.</summary>
    public static CertificateNames Of(X509Certificate2 certificate) => CertificateFields.Of(certificate)?.Names ?? s_none;
}
