using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Audit.Writing;
using Etcd.Enrollment;
using Etcd.Enrollment.Renewing;
using Etcd.Enrollment.Sealing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;

namespace Etcd.Hosting.Certificates;

/// <summary>Finds the files that <c>--ca-dir</c> makes the member look after.</summary>
internal static class KeeperSetup
{
    /// <returns>Null without <c>--ca-dir</c>.</returns>
    public static MemberPki? PkiOf(ServerOptions options, Logger log)
    {
        if (options.CaDir.Length == 0)
            return null;
        MemberCertificates files = FilesOf(options, FolderOf(options));
        return new(FolderOf(options), files, options.CertificateLifetime, TimeProvider.System, log)
        {
            ReadSharedSettings = () => SharedSettings.Read(options),
            JoinFlags = MemberVariables.JoinFlags(options),
            TlsMaxVersion = options.TlsMaxVersion,
            OtherKeyFiles = OtherKeysOf(options),
            RootLink = files.RootPath is { } root ? new RootKeyLink(root.Key) : null,
        };
    }

    /// <summary>The keys that the operator has made for tokens and for the audit log.</summary>
    public static IEnumerable<string> GivenKeysOf(ServerOptions options) =>
        Security.MemberFiles.PathsIn(options.Member.AuthToken, "priv-key=")
            .Append(options.Member.Audit.SigningKeyFile).Where(static path => path.Length > 0).Select(Path.GetFullPath);

    public static string FolderOf(ServerOptions options) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.CaDir));

    public static MemberCertificates FilesOf(ServerOptions options, string folder)
    {
        (TransportSecurity client, TransportSecurity peer) = (options.ClientTls, options.PeerTls);
        string[] serverHosts = HostsOf(options.AdvertiseClientUrls, [.. options.OtherNames, "127.0.0.1", "localhost"]);
        string[] peerHosts = HostsOf(options.InitialAdvertisePeerUrls, options.OtherNames);
        var files = new MemberCertificates(
            new ManagedPair(EtcdRole.Server, client.Settings.CertFile, client.Settings.KeyFile, options.Member.Name, serverHosts)
            {
                HasAllHosts = options.Explicit.Contains("other-names"),
            },
            new ManagedPair(EtcdRole.Peer, peer.Settings.CertFile, peer.Settings.KeyFile, options.Member.Name, peerHosts),
            client.Settings.TrustedCaFile, peer.Settings.TrustedCaFile)
        {
            OperatorFolder = new ClusterLayout(Path.GetDirectoryName(folder) ?? folder).ClientFolder,
            Files = new ManagedFiles(RealFileSystem.Instance) { Protection = options.KeyProtection },
        };
        using X509Certificate2? certificate = files.Pairs[^1].ReadCertificate();
        // pki up may have put another client's files there.
        return certificate is null || Holder.Of(certificate).Name == "root" ? files : files with { OperatorFolder = null };
    }

    /// <summary>The operator's keys count only beside the member's own. Elsewhere, other programs may read them too.</summary>
    private static string[] OtherKeysOf(ServerOptions options) =>
    [
        AuditLog.SigningKeyPath(new AuditOptions(), options.Member.AuditDirectory),
        .. GivenKeysOf(options)
            .Where(path => Path.GetDirectoryName(path) == Path.GetDirectoryName(Path.GetFullPath(options.PeerTls.Settings.KeyFile))),
    ];

    private static string[] HostsOf(IEnumerable<Uri> urls, IEnumerable<string> more) => [.. urls.Where(static url => url.Scheme == "https")
        .Select(static url => url.IdnHost.Split('%')[0])
        .Where(static host => !IPAddress.TryParse(host, out IPAddress? ip) || !(ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)))
        .Union(more, StringComparer.OrdinalIgnoreCase)];
}
