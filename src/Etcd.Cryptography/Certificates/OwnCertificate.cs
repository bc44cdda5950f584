using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Cryptography.Certificates;

/// <summary>What a TLS client shows of itself.</summary>
public static class OwnCertificate
{
    /// <param name="chainPem">The certificate, then its intermediates.</param>
    /// <param name="keyPem">Its RSA, ECDSA or Ed25519 key.</param>
    /// <exception cref="CryptographicException">A text is damaged, or the two do not belong together.</exception>
    /// <exception cref="ArgumentException">The two do not belong together.</exception>
    public static SslStreamCertificateContext FromPem(string chainPem, string keyPem) => FromPem(chainPem, keyPem, TlsKeys.Shared);

    internal static SslStreamCertificateContext FromPem(string chainPem, string keyPem, TlsKeys keys)
    {
        X509Certificate2Collection intermediates = [];
        intermediates.ImportFromPem(chainPem);
        X509Certificate2? own = intermediates.FirstOrDefault();
        if (own is not null)
            intermediates.RemoveAt(0);
        return own is not null && Ed25519Identity.IsFor(own)
            ? Ed25519Identity.FromPem(own, intermediates, keyPem)
            : SslStreamCertificateContext.Create(
                keys.Prepare(X509Certificate2.CreateFromPem(chainPem, keyPem)), intermediates, offline: true);
    }
}
