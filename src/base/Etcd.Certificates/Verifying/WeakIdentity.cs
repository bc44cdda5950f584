using System.Formats.Asn1;
using System.Net.Security;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography;

namespace Etcd.Certificates.Verifying;

/// <summary>A certificate of our own that OpenSSL refuses to show at the machine's security level: one with an old or unknown signature, or
/// a short key, which under RHEL's policy FUTURE includes RSA 2048. Go shows it, and the other side decides.</summary>
public static class WeakIdentity
{

    private static readonly TlsCipherSuite[] s_suites =
    [
        TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    ];

    /// <summary>Lets the framework's TLS show such a certificate. Other certificates keep the machine's level.</summary>
    /// <returns>The options, changed.</returns>
    public static SslClientAuthenticationOptions Allow(SslClientAuthenticationOptions options)
    {
        Allow(options, ChainOf(options.ClientCertificateContext));
        return options;
    }

    /// <summary>The same for a certificate and its intermediates that a callback will choose.</summary>
    public static void Allow(SslClientAuthenticationOptions options, IEnumerable<X509Certificate2> shown)
    {
        if (!IsRefused(shown))
            return;
        // The framework's only way to OpenSSL's security level 0. Suites and versions are listed, so nothing else gets weaker.
#pragma warning disable SYSLIB0040
        options.EncryptionPolicy = EncryptionPolicy.AllowNoEncryption;
#pragma warning restore SYSLIB0040
        options.CipherSuitesPolicy ??= new CipherSuitesPolicy(s_suites);
        if (options.EnabledSslProtocols == SslProtocols.None)
            options.EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
    }

    /// <summary>The same for a server.</summary>
    public static SslServerAuthenticationOptions Allow(SslServerAuthenticationOptions options)
    {
        if (!IsRefused(ChainOf(options.ServerCertificateContext)))
            return options;
#pragma warning disable SYSLIB0040
        options.EncryptionPolicy = EncryptionPolicy.AllowNoEncryption;
#pragma warning restore SYSLIB0040
        options.CipherSuitesPolicy ??= new CipherSuitesPolicy(s_suites);
        if (options.EnabledSslProtocols == SslProtocols.None)
            options.EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
        return options;
    }

    private static IEnumerable<X509Certificate2> ChainOf(SslStreamCertificateContext? context) =>
        context?.IntermediateCertificates.Prepend(context.TargetCertificate) ?? [];

    /// <summary>Level 4 also forbids P-256 and SHA-256, which nearly every server needs.</summary>
    [SupportedOSPlatformGuard("linux")]
    private static bool IsRefused(IEnumerable<X509Certificate2> shown) =>
        SystemCryptography.Current.UsesOpenSsl && (OpenSslLibrary.SecurityLevel > 3 || shown.Any(IsWeak));

    /// <summary>OpenSSL also refuses a key or a signature that it does not know, so only the usual ones count as strong.</summary>
    private static bool IsWeak(X509Certificate2 certificate) =>
        !HasStrongKey(certificate) || !IsStrong(certificate.SignatureAlgorithm.Value);

    /// <summary>RSA or ECDSA with SHA-256, SHA-384 or SHA-512, or what <see cref="OpenSslAlgorithm"/> has on this machine.</summary>
    private static bool IsStrong(string? algorithm) => OpenSslAlgorithm.Find(algorithm)?.IsSupported ?? algorithm
        is "1.2.840.113549.1.1.11" or "1.2.840.113549.1.1.12" or "1.2.840.113549.1.1.13"
        or "1.2.840.10045.4.3.2" or "1.2.840.10045.4.3.3" or "1.2.840.10045.4.3.4";

    private static bool HasStrongKey(X509Certificate2 certificate) => certificate.GetKeyAlgorithm() switch
    {
        CertificateSignatures.RsaKey => !HasShortKey(certificate),
        CertificateSignatures.EcKey => certificate.GetPublicKey().Length > 2 * 32,
        var other => IsStrong(other),
    };

    /// <summary>Reads only the length of an RSA modulus. This runs for each dial, and OpenSSL 3.0 is slow to load a key.</summary>
    private static bool HasShortKey(X509Certificate2 certificate)
    {
        try
        {
            int leastBits = OpenSslLibrary.SecurityLevel < 3 ? 2048 : 3072;
            var key = new AsnReader(certificate.GetPublicKey(), AsnEncodingRules.BER);
            return key.ReadSequence().ReadInteger().GetBitLength() < leastBits;
        }
        catch (AsnContentException)
        {
            return false; // The other side rejects such a key.
        }
    }
}
