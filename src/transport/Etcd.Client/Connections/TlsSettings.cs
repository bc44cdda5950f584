using System.Net.Security;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography.EncryptedKeys;

namespace Etcd.Client.Connections;

/// <summary>Makes the TLS settings of a client. Servers are verified by the rules of Go's clients.</summary>
internal static class TlsSettings
{
    /// <summary>Trusts the authorities of this machine.</summary>
    public static SslClientAuthenticationOptions Default() => Parse(files: default, passwordFile: null);

    /// <summary>A file that is not given is null. Certificate and key are given together.</summary>
    public static SslClientAuthenticationOptions Parse((PemFile? Authority, PemFile? Certificate, PemFile? Key) files, string? passwordFile)
    {
        HomeFolder.EnsureIfUnknown();
        CertificatePool? trusted = files.Authority is null ? null : new CertificatePool(CertificateFiles.ReadTrusted(files.Authority));
        var tls = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
            RemoteCertificateValidationCallback = ServerCertificateCheck.By(trusted),
        };
        if (files.Certificate is null)
            return tls;
        var protection = new KeyProtection(passwordFile ?? "", $"KeyPasswordFile or {KeyProtection.Flag}");
        tls.ClientCertificateContext = KeyPair.Read(files.Certificate, files.Key!, protection).Context;
        return WeakIdentity.Allow(tls);
    }
}
