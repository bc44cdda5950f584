using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;

namespace Etcd.Pki.Remote;

/// <summary>Whom to trust, and which certificate to show, when talking to a cfssl server over TLS.</summary>
/// <param name="Authorities">The only roots to trust; null for the system's.</param>
/// <param name="ClientCertificate">With its private key; null for none.</param>
public sealed record RemoteTls(X509Certificate2Collection? Authorities, X509Certificate2? ClientCertificate)
{
    public static RemoteTls System { get; } = new(null, null);

    /// <summary>A certificate with its intermediates and any kind of key. It is shown instead of <see cref="ClientCertificate"/>.</summary>
    public SslStreamCertificateContext? ClientChain { get; init; }

    internal SslClientAuthenticationOptions ToOptions()
    {
        var options = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
            RemoteCertificateValidationCallback = ServerCertificateCheck.By(Authorities is null ? null : new CertificatePool(Authorities)),
        };
        options.ClientCertificateContext = ClientChain ?? (ClientCertificate is null ? null : TlsContexts.Create(ClientCertificate));
        return WeakIdentity.Allow(options);
    }
}
