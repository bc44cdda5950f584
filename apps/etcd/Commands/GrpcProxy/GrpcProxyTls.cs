using Etcd.Certificates.Names;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Listening;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.App.Commands.GrpcProxy;

/// <summary>The two sides of a gRPC proxy: TLS of its clients ends here, and the members see the proxy's own certificate or none.</summary>
internal sealed class GrpcProxyTls : IDisposable
{
    /// <exception cref="BootException">The settings or the files cannot work.</exception>
    public GrpcProxyTls(GrpcProxySettings settings, Logger log)
    {
        Clients = TransportPolicies.LoadOne(ClientSide(settings, log), log, ("--cipher-suites", "--listen-cipher-suites"));
        if (Clients.Settings.HasCertificate)
            log.Info("gRPC proxy server TLS", ("tls-info", Clients.Settings.ToString()));
        var towardsMembers = new TlsSettings
        {
            ClientCertFile = settings.Cert,
            ClientKeyFile = settings.Key,
            KeyProtection = new(settings.KeyPasswordFile),
            TrustedCaFile = settings.Discovery.TrustedCaFile,
            IsSelfSigned = settings.SkipsTlsVerification,
        };
        Members = TransportPolicies.LoadOne(
            towardsMembers, log, ("--client-cert-file", "--cert"), ("--client-key-file", "--key"), ("--trusted-ca-file", "--cacert"));
        MembersUseTls = settings.SkipsTlsVerification || settings.Cert.Length + settings.Key.Length + settings.Discovery.TrustedCaFile.Length > 0;
        RefuseName(Members, settings.Cert);
        if (settings.SkipsTlsVerification)
            log.Warn("--insecure-skip-tls-verify was given, this grpc proxy process skips authentication of etcd server TLS certificates. This option should be enabled only for testing purposes.");
    }

    /// <summary>For the listeners.</summary>
    public TlsPolicy Clients { get; }

    /// <summary>For dialling members.</summary>
    public TlsPolicy Members { get; }

    /// <summary>Whether members are dialled over TLS where the endpoint does not say.</summary>
    public bool MembersUseTls { get; }

    public void Dispose()
    {
        Clients.Dispose();
        Members.Dispose();
    }

    private static TlsSettings ClientSide(GrpcProxySettings settings, Logger log)
    {
        var tls = new TlsSettings
        {
            CertFile = settings.ListenCert,
            KeyFile = settings.ListenKey,
            KeyProtection = new(settings.KeyPasswordFile),
            TrustedCaFile = settings.ListenCa,
            CrlFile = settings.ListenCrl,
            CipherSuites = settings.CipherSuites,
            MinVersion = settings.TlsMinVersion,
            MaxVersion = settings.TlsMaxVersion,
        };
        if (!settings.AutoTls || tls.HasCertificate)
            return tls;
        string folder = Path.Combine(settings.DataDir, "fixtures", "proxy"), host = settings.ListenAddress[..settings.ListenAddress.LastIndexOf(':')].Trim('[', ']');
        SelfSignedFiles files = SelfSignedFiles.Prepare(folder, [host], (int)settings.SelfSignedYears, log, TimeProvider.System);
        return tls with { CertFile = files.CertFile, KeyFile = files.KeyFile, IsSelfSigned = true, Generated = files };
    }

    /// <summary>A member with <c>--client-cert-auth</c> takes the common name for a user, and every client of the proxy would be that user.</summary>
    private static void RefuseName(TlsPolicy members, string certificateFile)
    {
        if (members.DialCertificate is { } own && DistinguishedNames.CommonNameOf(own.SubjectName.RawData) is { Length: > 0 } name)
        {
            throw new BootException(
                $"cert has non empty Common Name ({name}): {certificateFile}",
                "--cert needs a certificate without CN: members would take the name for the user of every call");
        }
    }
}
