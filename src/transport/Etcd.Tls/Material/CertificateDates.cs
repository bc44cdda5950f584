using System.Globalization;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Tls.Material;

/// <summary>Whether a certificate is in its time, in Go's words.</summary>
internal static class CertificateDates
{
    /// <summary>Null if it is valid now.</summary>
    public static string? Problem(X509Certificate2 certificate, DateTime now)
    {
        const string Prefix = "x509: certificate has expired or is not yet valid: current time ";
        if (now < certificate.NotBefore.ToUniversalTime())
            return $"{Prefix}{Format(now)} is before {Format(certificate.NotBefore)}";
        return now > certificate.NotAfter.ToUniversalTime() ? $"{Prefix}{Format(now)} is after {Format(certificate.NotAfter)}" : null;
    }

    /// <summary>RFC 3339, UTC, whole seconds.</summary>
    public static string Format(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
