using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Pki.Rotating;

namespace Etcd.Pki.Cluster;

/// <summary>Compares what a certificate may be used for with what etcd does with it.</summary>
public static class CertificateUsage
{
    /// <summary>The usages, in cfssl's words, that a certificate lacks for a role. A certificate without any extended usage is good for all.</summary>
    public static IReadOnlyList<string> Missing(X509Certificate2 certificate, EtcdRole role)
    {
        var missing = new List<string>();
        if (role is EtcdRole.Server or EtcdRole.Peer && !KeyUsages.Allow(certificate, KeyUsages.ServerAuth))
            missing.Add("server auth");
        if (role is EtcdRole.Client or EtcdRole.Peer or EtcdRole.Server && !KeyUsages.Allow(certificate, KeyUsages.ClientAuth))
            missing.Add("client auth");
        return missing;
    }

    /// <summary>True if the certificate may itself issue certificates.</summary>
    public static bool IsAuthority(X509Certificate2 certificate) =>
        CertificateFields.Of(certificate) is { } fields
            ? fields.Extensions.IsAuthority == true
            : certificate.Extensions.OfType<X509BasicConstraintsExtension>().FirstOrDefault() is { CertificateAuthority: true };

    /// <summary>The same for a certificate that is trusted. Version 1 has no extensions, so Go, OpenSSL and Java take any such root.
    /// </summary>
    internal static bool IsTrustableAuthority(X509Certificate2 certificate) =>
        IsAuthority(certificate) || (certificate.Version == 1 && CaReference.ToIssuerOf(certificate).Fits(CaReference.To(certificate)));
}
