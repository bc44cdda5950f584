using System.Net.Security;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation.Files;

namespace Etcd.Client.Connections;

/// <summary>Makes the TLS settings of a client. Servers are verified by the rules of Go's clients.</summary>
internal static class TlsSettings
{
    /// <summary>Trusts the authorities of this machine.</summary>
    public static SslClientAuthenticationOptions Default() =>
        FromFiles(authorityFile: null, certificateFile: null, keyFile: null, passwordFile: null);

    /// <inheritdoc cref="EtcdClientOptions.WithTls"/>
    public static SslClientAuthenticationOptions FromFiles(
        string? authorityFile, string? certificateFile, string? keyFile, string? passwordFile)
    {
        if ((certificateFile is null) != (keyFile is null))
            throw new ArgumentException("A certificate needs a key, and a key needs a certificate.", certificateFile is null ? nameof(certificateFile) : nameof(keyFile));
        HomeFolder.EnsureIfUnknown();
        CertificatePool? trusted = authorityFile is null ? null
            : new CertificatePool(CertificateFiles.ReadTrusted(Read(nameof(authorityFile), authorityFile)));
        var tls = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
            RemoteCertificateValidationCallback = ServerCertificateCheck.By(trusted),
        };
        if (certificateFile is null)
            return tls;
        var protection = new KeyProtection(passwordFile ?? "", $"KeyPasswordFile or {KeyProtection.Flag}");
        tls.ClientCertificateContext =
            KeyPair.Read(Read(nameof(certificateFile), certificateFile), Read(nameof(keyFile), keyFile!), protection).Context;
        return WeakIdentity.Allow(tls);
    }

    private static PemFile Read(string parameter, string file) =>
        PemFile.OfClient(parameter, file, TextFile.DecodePem(InputLimit.Pem.ReadKeepingPipes(file)));
}
