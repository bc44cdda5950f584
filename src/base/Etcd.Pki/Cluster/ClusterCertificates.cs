using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;
using Etcd.Pki.Profiles;
using Etcd.Pki.Signing;

namespace Etcd.Pki.Cluster;

/// <summary>Signs certificates with the profiles of a cluster, for a caller that decides on names and dates itself. All are PEM.</summary>
internal static class ClusterCertificates
{
    /// <summary>How the organizational unit of a managed cluster's certificate begins.</summary>
    public const string MemberUnit = "member:", ClientUnit = "client:";

    /// <summary>Of such a certificate's life. One that is renewed at any time before 80 % is never reported.</summary>
    public const double OverdueShare = 0.85;

    public static readonly TimeSpan Backdate = TimeSpan.FromHours(1);

    public static string Sign(Leaf leaf, X509Certificate2 ca, PrivateKey caKey, DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        var (keyUsage, extendedOids, _) = UsageNames.Translate(ClusterProfiles.UsagesOf(leaf.Role));
        var template = new CertificateTemplate
        {
            PublicKey = leaf.Key,
            Serial = SerialNumbers.Random(),
            Subject = leaf.Subject,
            AlternativeNames = leaf.Names,
            KeyUsage = keyUsage,
            ExtendedUsageOids = extendedOids,
            NotBefore = notBefore,
            NotAfter = notAfter,
        };
        return PemItem.Write("CERTIFICATE", template.Sign(ca, caKey));
    }

    /// <param name="signsCas">False for a CA that may issue leaves only.</param>
    public static string SelfSign(SubjectName subject, PrivateKey key, bool signsCas, DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        var template = new CertificateTemplate
        {
            PublicKey = PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportPublicKey(), out _),
            Serial = SerialNumbers.Random(),
            Subject = subject,
            KeyUsage = X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign,
            IsCa = true,
            MaxPathLength = signsCas ? null : 0,
            NotBefore = notBefore,
            NotAfter = notAfter,
        };
        return PemItem.Write("CERTIFICATE", template.Sign(issuer: null, key));
    }

    /// <summary>A root with the exact name and key id of an intermediate CA, so that what the key signs verifies under both.</summary>
    public static string SelfSignAs(
        X509Certificate2 intermediate, PrivateKey key, DateTimeOffset notBefore, DateTimeOffset notAfter, X509Extension[] more)
    {
        var template = new CertificateTemplate
        {
            PublicKey = intermediate.PublicKey,
            Serial = SerialNumbers.Random(),
            EncodedSubject = intermediate.SubjectName,
            KeyUsage = X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign,
            IsCa = true,
            NotBefore = notBefore,
            NotAfter = notAfter,
        };
        template.ExtraExtensions.AddRange([.. intermediate.Extensions.OfType<X509SubjectKeyIdentifierExtension>(), .. more]);
        return PemItem.Write("CERTIFICATE", template.Sign(issuer: null, key));
    }

    internal sealed record Leaf(PublicKey Key, EtcdRole Role, SubjectName Subject, AlternativeNames Names);
}
