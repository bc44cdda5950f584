using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Cryptography;

namespace Etcd.Certificates.Verifying;

/// <summary>Lets the framework's TLS judge servers by <see cref="ChainVerifier"/>.</summary>
public static class ServerCertificateCheck
{
    /// <summary>The chain policy of every handshake. Without it, .NET fetches the issuers whose URLs a certificate names.</summary>
    public static X509ChainPolicy NoLookups => new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };

    /// <summary>For <see cref="SslClientAuthenticationOptions.RemoteCertificateValidationCallback"/>.</summary>
    /// <param name="trusted">Null: the authorities of this machine.</param>
    /// <param name="acceptsCommonName">See <see cref="ChainVerifier.Verify"/>.</param>
    /// <returns>Throws an <see cref="AuthenticationException"/> with Go's text if the server is refused, because false would lose the
    /// reason.</returns>
    public static RemoteCertificateValidationCallback By(CertificatePool? trusted, bool acceptsCommonName = false)
    {
        if (!OpenSslLibrary.IsPresent)
            throw new AuthenticationException($"tls: {OpenSslLibrary.Problem}; {OpenSslLibrary.Fix}");
        HomeFolder.EnsureIfUnknown();
        // What the framework has found out is ignored.
        return (sender, certificate, chain, _) =>
            Problem(certificate, chain, trusted, ((SslStream)sender).TargetHostName, acceptsCommonName) is { } problem
                ? throw new AuthenticationException("tls: failed to verify certificate: " + problem)
                : true;
    }

    /// <summary>For a client without TLS settings that may meet an https address: the authorities of this machine count.</summary>
    /// <remarks>Needs no OpenSSL before the first handshake.</remarks>
    public static SslClientAuthenticationOptions DefaultOptions()
    {
        HomeFolder.EnsureIfUnknown();
        return new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = NoLookups,
            RemoteCertificateValidationCallback = static (sender, certificate, chain, errors) => By(trusted: null)(sender, certificate, chain, errors),
        };
    }

    /// <param name="chain">As the framework hands it to the callback.</param>
    /// <returns>Go's text, or null if the certificate is accepted.</returns>
    public static string? Problem(
        X509Certificate? certificate, X509Chain? chain, CertificatePool? trusted, string host, bool acceptsCommonName = false) =>
        certificate is null
        ? "x509: the server shows no certificate"
        : ChainVerifier.Verify(
            certificate.GetRawCertData(), new CertificatePool(chain?.ChainPolicy.ExtraStore ?? []), trusted ?? SystemAuthorities.Pool,
            ChainVerifier.ServerUsage, host, DateTime.UtcNow, acceptsCommonName).Refusal?.Message;
}
