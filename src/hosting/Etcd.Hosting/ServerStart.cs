using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.V2Proxying;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

/// <summary>Decides whether the process is a member or a v2 proxy: by what the data directory was used for, and only if it is new by the
/// flags. A member whose discovered cluster is full may become a proxy in front of it.</summary>
internal static class ServerStart
{
    /// <exception cref="BootException">The server cannot start.</exception>
    /// <exception cref="IOException">An address is in use or not ours.</exception>
    public static async Task<IRunningServer> RunAsync(ServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        Logger own = log.For("hosting");
        bool wasMember = Directory.Exists(Path.Combine(options.Member.DataDirectory, "member"));
        bool wasProxy = Directory.Exists(Path.Combine(options.Member.DataDirectory, "proxy"));
        if (wasMember || wasProxy)
            own.Info("server has been already initialized", ("data-dir", options.Member.DataDirectory),
                ("dir-type", wasMember ? "member" : "proxy"));
        // With both, the member's start refuses and says so.
        if (!wasMember && (wasProxy || options.Proxy.IsOn))
            return await V2ProxyServer.StartAsync(options, log, cancellationToken);
        if (options.Proxy.IsOn)
            own.Warn("--proxy is ignored: the data directory belongs to a member", ("data-dir", options.Member.DataDirectory));
        try
        {
            return await EtcdServer.StartAsAsync(deployment: null, options, log, cancellationToken);
        }
        catch (ClusterFullException) when (options.Discovery.Fallback == "proxy")
        {
            own.Warn("discovery cluster is full, falling back to proxy", ("fallback-proxy", options.Discovery.Fallback));
            RemoveEmpty(Path.Combine(options.Member.DataDirectory, "member"));
            return await V2ProxyServer.StartAsync(options, log, cancellationToken);
        }
    }

    /// <summary>Go leaves the folders of the member that never was, and its next start refuses a directory that was used for both.</summary>
    private static void RemoveEmpty(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        foreach (string below in Directory.GetDirectories(folder))
            RemoveEmpty(below);
        if (!Directory.EnumerateFileSystemEntries(folder).Any())
            Directory.Delete(folder);
    }
}
