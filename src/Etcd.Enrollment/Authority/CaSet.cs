using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Cluster;
using Etcd.Pki.Keys;
using Etcd.Pki.Names;

namespace Etcd.Enrollment.Authority;

/// <summary>The two CAs that are made, and replaced, together.</summary>
/// <param name="Client">Signs the certificates of clients, and those that members show to clients.</param>
/// <param name="Peer">Signs peer certificates and nothing else.</param>
public sealed record CaSet(Ca Client, Ca Peer)
{
    private const string GenerationUnit = "generation:";

    private static readonly TimeSpan s_life = TimeSpan.FromDays(3650);

    /// <summary>1 for a cluster's first CAs, and one more with each rotation.</summary>
    public long Generation
    {
        get
        {
            using X509Certificate2 certificate = Client.ReadCertificate();
            return SubjectName.FromDer(certificate.SubjectName).OrganizationalUnit is [var unit]
                && unit.StartsWith(GenerationUnit, StringComparison.Ordinal)
                && long.TryParse(unit.AsSpan(GenerationUnit.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
                ? number
                : 1;
        }
    }

    internal static CaSet Create(long generation, TimeProvider clock)
    {
        return new CaSet(NewCa("CA"), NewCa("peer CA"));

        Ca NewCa(string kind)
        {
            using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
            DateTimeOffset now = clock.GetUtcNow();
            var subject = new SubjectName
            {
                CommonName = Authorities.NameOf(kind, key, now),
                Organization = ["etcd"],
                OrganizationalUnit = [GenerationUnit + generation.ToString(CultureInfo.InvariantCulture)],
            };
            return new Ca(ClusterCertificates.SelfSign(subject, key, now - CertificateIssuer.Backdate, now + s_life), key.ToPem());
        }
    }
}
