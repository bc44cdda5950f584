using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography.Certificates;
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
        CertificatePool? trusted = authorityFile is null ? null : new CertificatePool(ReadCertificates(authorityFile));
        var tls = new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = ServerCertificateCheck.NoLookups,
            RemoteCertificateValidationCallback = ServerCertificateCheck.By(trusted),
        };
        if (certificateFile is not null)
        {
            X509Certificate2Collection chain = ReadCertificates(certificateFile);
            tls.ClientCertificateContext = OwnCertificate.FromPem(Read(certificateFile), ReadKey(keyFile!, passwordFile));
            WeakIdentity.Allow(tls, chain);
        }
        return tls;
    }

    private static string ReadKey(string file, string? passwordFile)
    {
        try
        {
            return new KeyProtection(passwordFile ?? "", $"KeyPasswordFile or {KeyProtection.Flag}").Decrypt(Read(file), file);
        }
        catch (CryptographicException locked)
        {
            throw new CryptographicException($"{file} {locked.Message}", locked);
        }
    }

    private static X509Certificate2Collection ReadCertificates(string file)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(Read(file));
        return certificates.Count > 0 ? certificates : throw new CryptographicException($"{file}: the file has no certificate in PEM format");
    }

    private static string Read(string file) => TextFile.DecodePem(File.ReadAllBytes(file));
}
