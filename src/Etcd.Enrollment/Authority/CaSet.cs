using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Pki.Cluster;
using Etcd.Pki.Keys;
using Etcd.Pki.Managed;
using Etcd.Pki.Names;

namespace Etcd.Enrollment.Authority;

/// <summary>The two CAs that are made, and replaced, together.</summary>
/// <param name="Client">Signs the certificates of clients, and those that members show to clients.</param>
/// <param name="Peer">Signs peer certificates and nothing else.</param>
public sealed record CaSet(Ca Client, Ca Peer)
{
    private static readonly TimeSpan s_life = TimeSpan.FromDays(3650);

    /// <summary>1 for a cluster's first CAs, and one more with each rotation.</summary>
    public long Generation
    {
        get
        {
            using X509Certificate2 certificate = Client.ReadCertificate();
            return CaNames.GenerationOf(certificate) ?? 1;
        }
    }

    internal CaKind Kind
    {
        get
        {
            using X509Certificate2 certificate = Client.ReadCertificate();
            return CaNames.KindOf(certificate);
        }
    }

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
                SerialNumber = before is null ? "" : CaNames.LineageOf(before),
                Organization = ["etcd"],
                OrganizationalUnit = [CaNames.GenerationUnit + generation.ToString(CultureInfo.InvariantCulture)],
            };
            string pem = ClusterCertificates.SelfSign(subject, key, signsCas, now - CertificateIssuer.Backdate, now + s_life);
            return new Ca(pem, key.ToPem());
        }
    }
}
