using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Authority;

/// <summary>The two CAs that sign at the same time. A rotation replaces both, or that of the peers.</summary>
/// <param name="Client">Signs the certificates of clients, and those that members show to clients.</param>
/// <param name="Peer">Signs peer certificates and nothing else.</param>
public sealed record CaSet(Ca Client, Ca Peer)
{
    private static readonly TimeSpan s_life = TimeSpan.FromDays(3650);

    /// <summary>1 for a cluster's first CAs, and one more with each rotation.</summary>
    public long Generation => Math.Max(ClientGeneration, GenerationOf(Peer));

    /// <summary>That of the last rotation that has replaced the clients' CA.</summary>
    internal long ClientGeneration => GenerationOf(Client);

    /// <summary>The rotation that made this set has replaced only the peers' CA.</summary>
    internal bool HasNewerPeerCa => GenerationOf(Peer) > ClientGeneration;

    internal CaKind Kind
    {
        get
        {
            using X509Certificate2 certificate = Client.ReadCertificate();
            return CaNames.KindOf(certificate);
        }
    }

    /// <inheritdoc cref="KeyTypes.Under"/>
    internal static KeySpec TypeOf(Ca ca)
    {
        using X509Certificate2 certificate = ca.ReadCertificate();
        return KeyTypes.Under(certificate);
    }

    /// <param name="predecessor">Null for a new cluster.</param>
    /// <param name="type">Null for that of each CA's predecessor.</param>
    internal static CaSet Create(CaSet? predecessor, TimeProvider clock, KeySpec? type = null, bool peersOnly = false)
    {
        long generation = (predecessor?.Generation ?? 0) + 1;
        Ca client = peersOnly ? predecessor!.Client : NewCa("CA", predecessor?.Client, signsCas: true);
        return new CaSet(client, NewCa("peer CA", predecessor?.Peer, signsCas: false));

        Ca NewCa(string kind, Ca? old, bool signsCas)
        {
            using PrivateKey key = PrivateKey.Generate(type ?? (old is null ? KeySpec.Default : TypeOf(old)));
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

    private static long GenerationOf(Ca ca)
    {
        using X509Certificate2 certificate = ca.ReadCertificate();
        return CaNames.GenerationOf(certificate) ?? 1;
    }
}
