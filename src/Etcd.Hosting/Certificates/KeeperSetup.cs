using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;

namespace Etcd.Hosting.Certificates;

/// <summary>Finds the files that <c>--ca-dir</c> makes the member look after.</summary>
internal static class KeeperSetup
{
    /// <returns>Null without <c>--ca-dir</c>.</returns>
    public static MemberPki? PkiOf(ServerOptions options, Logger log) => options.CaDir.Length == 0 ? null
        : new(FolderOf(options), FilesOf(options, FolderOf(options)), options.CertificateLifetime, TimeProvider.System, log)
        {
            ReadSharedSettings = () => SharedSettings.Read(options),
        };

    public static string FolderOf(ServerOptions options) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.CaDir));

    public static MemberCertificates FilesOf(ServerOptions options, string folder)
    {
        (TransportSecurity client, TransportSecurity peer) = (options.ClientTls, options.PeerTls);
        string[] serverHosts = HostsOf(options.AdvertiseClientUrls, [.. options.OtherNames, "127.0.0.1", "localhost"]);
        string[] peerHosts = HostsOf(options.InitialAdvertisePeerUrls, options.OtherNames);
        var files = new MemberCertificates(
            new ManagedPair(EtcdRole.Server, client.CertFile, client.KeyFile, options.Name, serverHosts)
            {
                HasAllHosts = options.Explicit.Contains("other-names"),
            },
            new ManagedPair(EtcdRole.Peer, peer.CertFile, peer.KeyFile, options.Name, peerHosts),
            client.TrustedCaFile, peer.TrustedCaFile)
        {
            OperatorFolder = new ClusterLayout(Path.GetDirectoryName(folder) ?? folder).ClientFolder,
        };
        using X509Certificate2? certificate = files.Pairs[^1].ReadCertificate();
        // pki up may have put another client's files there.
        return certificate is null || Holder.Of(certificate).Name == "root" ? files : files with { OperatorFolder = null };
    }

    private static string[] HostsOf(IEnumerable<Uri> urls, IEnumerable<string> more) => [.. urls.Where(static url => url.Scheme == "https")
        .Select(static url => url.IdnHost.Split('%')[0])
        .Where(static host => !IPAddress.TryParse(host, out IPAddress? ip) || !(ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)))
        .Union(more, StringComparer.OrdinalIgnoreCase)];
}
