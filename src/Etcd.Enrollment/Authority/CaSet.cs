using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Cluster;
using Etcd.Pki.Keys;
using Etcd.Pki.Names;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>The two CAs that are made, and replaced, together.</summary>
/// <param name="Client">Signs the certificates of clients, and those that members show to clients.</param>
/// <param name="Peer">Signs peer certificates and nothing else.</param>
public sealed record CaSet(Ca Client, Ca Peer)
{
    private const string GenerationUnit = "generation:";
    private const int LineageBytes = 8;

    private static readonly TimeSpan s_life = TimeSpan.FromDays(3650);

    /// <summary>1 for a cluster's first CAs, and one more with each rotation.</summary>
    public long Generation
    {
        get
        {
            using X509Certificate2 certificate = Client.ReadCertificate();
            return GenerationOf(certificate) ?? 1;
        }
    }

    internal CaKind Kind
    {
        get
        {
            using X509Certificate2 certificate = Client.ReadCertificate();
            return KindOf(certificate);
        }
    }

    /// <summary>CAs that can cross-sign and the list of keys came in the same release.</summary>
    /// <param name="ca">Of the clients.</param>
    internal static CaKind KindOf(X509Certificate2 ca) =>
        GenerationOf(ca) is null ? CaKind.Adopted : CrossCertificates.HasPathLimit(ca) ? CaKind.Early : CaKind.Listed;

    /// <summary>The same for a CA and all its successors: the beginning of the first one's pin, which they have in their subject.</summary>
    internal static string LineageOf(X509Certificate2 ca) => SubjectName.FromDer(ca.SubjectName).SerialNumber is { Length: > 0 } inherited
        ? inherited
        : Convert.ToHexStringLower(SHA256.HashData(ca.PublicKey.ExportSubjectPublicKeyInfo()), 0, LineageBytes);

    /// <param name="predecessor">Null for a new cluster.</param>
    internal static CaSet Create(CaSet? predecessor, TimeProvider clock)
    {
        long generation = (predecessor?.Generation ?? 0) + 1;
        return new CaSet(NewCa("CA", predecessor?.Client, signsCas: true), NewCa("peer CA", predecessor?.Peer, signsCas: false));

        Ca NewCa(string kind, Ca? old, bool signsCas)
        {
            using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
            using X509Certificate2? before = old?.ReadCertificate();
            DateTimeOffset now = clock.GetUtcNow();
            var subject = new SubjectName
            {
                CommonName = Authorities.NameOf(kind, key, now),
                SerialNumber = before is null ? "" : LineageOf(before),
                Organization = ["etcd"],
                OrganizationalUnit = [GenerationUnit + generation.ToString(CultureInfo.InvariantCulture)],
            };
            return new Ca(ClusterCertificates.SelfSign(subject, key, signsCas, now - CertificateIssuer.Backdate, now + s_life), key.ToPem());
        }
    }

    private static long? GenerationOf(X509Certificate2 ca) => SubjectName.FromDer(ca.SubjectName).OrganizationalUnit is [var unit]
        && unit.StartsWith(GenerationUnit, StringComparison.Ordinal)
        && long.TryParse(unit.AsSpan(GenerationUnit.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
        ? number
        : null;
}
