using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Cryptography.Certificates;

/// <summary>The names of a certificate as <see cref="ChainVerifier"/> sees them. Whatever a name decides, it comes from here.</summary>
/// <remarks>The framework also reads the extensions of a certificate of version 1 or 2. The verifier ignores those, as Go does, so no
/// name constraint has been applied to them.</remarks>
public sealed class CertificateNames
{
    // The handshakes of one caller share one certificate object, which is thus read once.
    private static readonly ConditionalWeakTable<X509Certificate2, CertificateNames> s_known = [];

    private CertificateNames(ReadOnlyMemory<byte> subject, IReadOnlyList<AlternativeName> alternative) =>
        (Subject, CommonName, Alternative) = (subject, DistinguishedNames.CommonNameOf(subject), alternative);

    /// <summary>DER.</summary>
    public ReadOnlyMemory<byte> Subject { get; }

    /// <summary>Empty if the subject has none.</summary>
    public string CommonName { get; }

    public IReadOnlyList<AlternativeName> Alternative { get; }

    /// <exception cref="System.Security.Cryptography.CryptographicException">Its alternative names are damaged.</exception>
    public static CertificateNames Of(X509Certificate2 certificate) => s_known.GetValue(certificate, Read);

    private static CertificateNames Read(X509Certificate2 certificate)
    {
        try
        {
            var fields = CertificateFields.Read(certificate.RawData);
            return new CertificateNames(fields.Subject, fields.Extensions.AlternativeNames ?? []);
        }
        catch (RefusedCertificateException)
        {
            // The verifier rejects this certificate, so its names decide nothing. Tools still show them, and issue it again for them.
            X509Extension? names = certificate.Extensions[AlternativeName.Oid];
            return new CertificateNames(certificate.SubjectName.RawData, names is null ? [] : AlternativeName.ReadAll(names.RawData));
        }
    }
}
