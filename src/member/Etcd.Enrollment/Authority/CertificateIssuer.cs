using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Requests;

namespace Etcd.Enrollment.Authority;

/// <summary>Signs the certificates of a managed cluster's members and clients.</summary>
/// <param name="lifetime">From the moment of signing.</param>
public sealed class CertificateIssuer(ClusterAuthority authority, TimeSpan lifetime, TimeProvider clock)
{
    public static readonly TimeSpan DefaultLifetime = TimeSpan.FromDays(90);

    /// <summary>A certificate is valid from this long before it was signed, for machines whose clocks are late.</summary>
    public static readonly TimeSpan Backdate = ClusterCertificates.Backdate;

    public ClusterAuthority Authority => authority;

    internal TimeSpan Lifetime => lifetime;

    internal DateTimeOffset Now => clock.GetUtcNow();

    /// <summary>Certifies the key of a CSR. The names and extensions that it asks for are ignored.</summary>
    /// <returns>PEM.</returns>
    /// <exception cref="PkiException">The CSR is damaged, its key is weak, or the CA is not valid at this machine's time.</exception>
    internal string SignRequest(string csrPem, EtcdRole role, Holder holder, IReadOnlyList<string> hosts)
    {
        PublicKey key = CsrReader.Read(csrPem).PublicKey;
        using RSA? rsa = key.GetRSAPublicKey();
        return rsa is { KeySize: < KeySpec.SmallestRsaBits }
            ? throw new PkiException(
                $"the CSR has an RSA key of {rsa.KeySize} bits", $"make a key of at least {KeySpec.SmallestRsaBits} bits")
            : Sign(key, role, holder, hosts);
    }

    /// <returns>PEM.</returns>
    /// <exception cref="PkiException">The CA is not valid at this machine's time.</exception>
    internal string Sign(PublicKey key, EtcdRole role, Holder holder, IReadOnlyList<string> hosts)
    {
        DateTimeOffset now = Now;
        Ca signer = authority.SignerOf(role, now);
        using X509Certificate2 ca = signer.ReadCertificate();
        // A clock that far off must not replace certificates that the other machines still accept.
        if (!ca.IsValidAt(now))
        {
            throw new PkiException(
                $"the CA is valid from {ca.Start():u} to {ca.End():u}, and the clock is outside that",
                "set the clock of this machine: timedatectl set-ntp true. If it is right, the cluster needs new CAs: stop it, move its "
                    + "files away and repeat `etcd init`; to keep its data, add --from OLD/member/snap/db --skip-hash-check --new-cas");
        }
        using PrivateKey caKey = PrivateKeyReader.Read(signer.KeyPem);
        var leaf = new ClusterCertificates.Leaf(key, role, holder.ToSubject(), AlternativeNames.FromHosts(hosts));
        return ClusterCertificates.Sign(leaf, ca, caKey, now - Backdate, EndOf(role, now));
    }

    /// <summary>A server certificate ends with the company's, except in its last hour: clients with the cluster's own CA go on after it.
    /// </summary>
    private DateTimeOffset EndOf(EtcdRole role, DateTimeOffset now) =>
        authority.CompanyOf(role, now)?.End is { } end && end > now.AddHours(1) && end < now + lifetime ? end : now + lifetime;
}
