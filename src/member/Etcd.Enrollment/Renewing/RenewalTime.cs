using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Renewing;

/// <summary>When a certificate of a managed cluster is renewed.</summary>
public static class RenewalTime
{
    private const double Earliest = 0.5, Latest = 0.8;

    /// <summary>Between 50 and 80 % of its life. The serial number is random, so members differ and a restart changes nothing.</summary>
    public static DateTimeOffset Of(X509Certificate2 certificate)
    {
        DateTimeOffset issued = IssuedAt(certificate);
        double share = Earliest + (Latest - Earliest) * certificate.SerialNumberBytes.Span[^1] / byte.MaxValue;
        return issued + (certificate.End() - issued) * share;
    }

    public static DateTimeOffset IssuedAt(X509Certificate2 certificate) => certificate.Start() + CertificateIssuer.Backdate;
}
