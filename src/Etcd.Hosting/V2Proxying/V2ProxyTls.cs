using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Hosting.Configuration;
using Etcd.Tls;

namespace Etcd.Hosting.V2Proxying;

/// <summary>The certificate that a proxy shows to the members' client URLs, and whom it trusts there.</summary>
internal static class V2ProxyTls
{
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";

    /// <summary>The pair of the client flags if a client may use it (etcd from 3.3 on), else the pair of the peer flags (etcd's security guide).</summary>
    public static TlsSettings TowardsMembers(ServerOptions options)
    {
        TransportSecurity client = options.ClientTls, peer = options.PeerTls;
        TransportSecurity shown = client.CertFile.Length > 0 && (peer.CertFile.Length == 0 || MayBeClient(client.CertFile)) ? client : peer;
        bool hasDialPair = shown.ClientCertFile.Length > 0;
        return new TlsSettings
        {
            Side = shown.Settings.Side,
            ClientCertFile = hasDialPair ? shown.ClientCertFile : shown.CertFile,
            ClientKeyFile = hasDialPair ? shown.ClientKeyFile : shown.KeyFile,
            KeyProtection = options.KeyProtection,
            TrustedCaFile = client.TrustedCaFile.Length > 0 ? client.TrustedCaFile : peer.TrustedCaFile,
            CipherSuites = options.CipherSuites,
            MinVersion = options.TlsMinVersion,
            MaxVersion = options.TlsMaxVersion,
            IsSelfSigned = client.AutoTls, // A self-signed certificate proves nothing.
        };
    }

    private static bool MayBeClient(string certificateFile)
    {
        try
        {
            using X509Certificate2 certificate = X509CertificateLoader.LoadCertificateFromFile(certificateFile);
            return certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault() is not { } usages
                || usages.EnhancedKeyUsages.OfType<Oid>().Any(static usage => usage.Value == ClientAuth);
        }
        catch (CryptographicException)
        {
            return false; // The listener loads it as well, and reports the error.
        }
    }
}
