using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography.Certificates;

namespace Etcd.Pki.Remote;

/// <summary>Whom to trust, and which certificate to show, when talking to a cfssl server over TLS.</summary>
/// <param name="Authorities">The only roots to trust; null for the system's.</param>
/// <param name="ClientCertificate">With its private key; null for none.</param>
public sealed record RemoteTls(X509Certificate2Collection? Authorities, X509Certificate2? ClientCertificate)
{
    public static RemoteTls System { get; } = new(null, null);

    internal SslClientAuthenticationOptions ToOptions()
    {
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
            RemoteCertificateValidationCallback = ServerCertificateCheck.By(Authorities is null ? null : new CertificatePool(Authorities)),
        };
        if (ClientCertificate is { } certificate)
        {
            options.ClientCertificates = [certificate];
            options.LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate;
            WeakIdentity.Allow(options, [certificate]);
        }
        return options;
    }
}
