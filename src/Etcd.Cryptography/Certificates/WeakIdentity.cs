using System.Formats.Asn1;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Etcd.Cryptography.Certificates;

/// <summary>A client certificate of our own with a short key or a SHA-1 signature. At the distributions' security level OpenSSL refuses to show
/// it; Go shows it, and the server decides.</summary>
public static class WeakIdentity
{
    private const int LeastRsaBits = 2048;
    private const string RsaOid = "1.2.840.113549.1.1.1";

    private static readonly TlsCipherSuite[] s_suites =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    ];

    /// <summary>Lets the framework's TLS show such a certificate. Other certificates keep the machine's level.</summary>
    /// <param name="options">Changed.</param>
    /// <param name="shown">The certificate and its intermediates.</param>
    public static void Allow(SslClientAuthenticationOptions options, IEnumerable<X509Certificate2> shown)
    {
        if (!SystemCryptography.Current.UsesOpenSsl || !shown.Any(IsWeak))
            return;
        // The framework's only way to OpenSSL's security level 0. Suites and versions are listed, so nothing else gets weaker.
#pragma warning disable SYSLIB0040
        options.EncryptionPolicy = EncryptionPolicy.AllowNoEncryption;
#pragma warning restore SYSLIB0040
        options.CipherSuitesPolicy ??= new CipherSuitesPolicy(s_suites);
        if (options.EnabledSslProtocols == SslProtocols.None)
            options.EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
    }

    private static bool IsWeak(X509Certificate2 certificate) =>
        HasShortKey(certificate)
        || certificate.SignatureAlgorithm.Value is "1.2.840.113549.1.1.5" or "1.3.14.3.2.29" or "1.2.840.10045.4.1";

    /// <summary>Reads only the length of an RSA modulus. This runs for each dial, and OpenSSL 3.0 is slow to load a key.</summary>
    private static bool HasShortKey(X509Certificate2 certificate)
    {
        try
        {
            var key = new AsnReader(certificate.GetPublicKey(), AsnEncodingRules.BER);
            return certificate.GetKeyAlgorithm() == RsaOid && key.ReadSequence().ReadInteger().GetBitLength() < LeastRsaBits;
        }
        catch (AsnContentException)
        {
            return false; // The other side rejects such a key.
        }
    }
}
