using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Hosting.Configuration;
using Etcd.Tls;

namespace Etcd.Hosting.V2Proxying;

/// <summary>The certificate that a proxy shows to the members' client URLs, and whom it trusts there.</summary>
internal static class V2ProxyTls
{
    /// <summary>The pair of the client flags if a client may use it (etcd from 3.3 on), else the pair of the peer flags (etcd's security guide).</summary>
    public static TlsSettings TowardsMembers(ServerOptions options)
    {
        TransportSecurity client = options.ClientTls, peer = options.PeerTls;
        bool showsClient =
            client.Settings.CertFile.Length > 0 && (peer.Settings.CertFile.Length == 0 || MayBeClient(client.Settings.CertFile));
        TransportSecurity shown = showsClient ? client : peer;
        bool hasDialPair = shown.Settings.ClientCertFile.Length > 0;
        return new TlsSettings
        {
            Side = shown.Settings.Side,
            ClientCertFile = hasDialPair ? shown.Settings.ClientCertFile : shown.Settings.CertFile,
            ClientKeyFile = hasDialPair ? shown.Settings.ClientKeyFile : shown.Settings.KeyFile,
            KeyProtection = options.KeyProtection,
            TrustedCaFile = client.Settings.TrustedCaFile.Length > 0 ? client.Settings.TrustedCaFile : peer.Settings.TrustedCaFile,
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
            using X509Certificate2 certificate = CertificateReader.ReadAll(InputFile.ReadText(certificateFile))[0];
            return KeyUsages.Allow(certificate, KeyUsages.ClientAuth);
        }
        catch (PkiException)
        {
            return false; // The listener loads it as well, and reports the error.
        }
    }
}
