using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Names;
using Etcd.Certificates.Verifying;
using Etcd.Pki.Cluster;
using Etcd.Pki.Signing;

namespace Cfssl.Scanning;

/// <summary>Judges the certificates that a server shows.</summary>
internal static class ChainScan
{
    private static readonly TimeSpan s_soon = TimeSpan.FromDays(30);

    /// <summary>When the first of them ends: bad if that is past, a warning if it is within 30 days.</summary>
    public static ScanResult Expiration(IReadOnlyList<X509Certificate2> chain, DateTimeOffset now)
    {
        DateTime end = chain.Min(static certificate => certificate.NotAfter.ToUniversalTime());
        ScanGrade grade = now.UtcDateTime > end ? ScanGrade.Bad : now.UtcDateTime + s_soon > end ? ScanGrade.Warning : ScanGrade.Good;
        return new ScanResult(grade) { Text = end.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'") };
    }

    /// <summary>Whether each is signed by the next, and lives no longer than browsers accept.</summary>
    public static ScanResult Validation(IReadOnlyList<X509Certificate2> chain)
    {
        var warnings = new List<string>();
        for (int i = 0; i + 1 < chain.Count; i++)
        {
            (X509Certificate2 certificate, X509Certificate2 parent) = (chain[i], chain[i + 1]);
            if (!CertificateUsage.IsAuthority(parent))
                return new ScanResult(ScanGrade.Bad, $"{NameOf(parent)} is not a CA");
            if (!KeyIdentifiers.AuthorityOf(certificate).AsSpan().SequenceEqual(KeyIdentifiers.SubjectOf(parent)))
                return new ScanResult(ScanGrade.Bad, "AuthorityKeyId differs from parent SubjectKeyId");
            if (!CertificateSignature.IsSignedBy(certificate, parent))
                return new ScanResult(ScanGrade.Bad, $"{NameOf(certificate)} is not signed by {NameOf(parent)}");
            if (IsTooLong(certificate))
                warnings.Add($"Certificate for {NameOf(certificate)} is valid for too long");
            if (certificate.SignatureAlgorithm.FriendlyName?.Contains("sha1", StringComparison.OrdinalIgnoreCase) == true)
                warnings.Add($"{NameOf(certificate)} is signed by SHA1");
        }
        return warnings.Count == 0 ? new ScanResult(ScanGrade.Good) : new ScanResult(ScanGrade.Warning) { Lines = warnings };
    }

    /// <summary>Whether all addresses show the same.</summary>
    public static ScanResult Sameness(IReadOnlyList<IReadOnlyList<X509Certificate2>> chains) =>
        chains.All(chain => chain.Select(static one => one.Thumbprint).SequenceEqual(chains[0].Select(static one => one.Thumbprint), StringComparer.Ordinal))
            ? new ScanResult(ScanGrade.Good)
            : new ScanResult(ScanGrade.Bad, "the certificates differ between the addresses of the host");

    // The months that the CA/Browser Forum allowed at the time of issue.
    private static bool IsTooLong(X509Certificate2 certificate)
    {
        DateTime start = certificate.NotBefore.ToUniversalTime();
        int months = start >= new DateTime(2015, 4, 1, 0, 0, 0, DateTimeKind.Utc) ? 39 : start >= new DateTime(2012, 7, 1, 0, 0, 0, DateTimeKind.Utc) ? 60 : 120;
        return certificate.NotAfter.ToUniversalTime() > start.AddMonths(months);
    }

    private static string NameOf(X509Certificate2 certificate) => SubjectName.FromDer(certificate.SubjectName).CommonName;
}
