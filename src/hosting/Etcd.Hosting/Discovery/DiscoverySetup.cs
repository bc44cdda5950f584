using Etcd.Client;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Listening;
using Etcd.Networking.Dialling;
using Etcd.Networking.Dns;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.Hosting.Discovery;

/// <summary>Turns the discovery flags into the first members of a cluster, or into the way to find them.</summary>
internal static class DiscoverySetup
{
    /// <summary>Completes the settings of a member that starts for the first time.</summary>
    /// <returns>Also the registry, to be disposed after the start; null if there is none.</returns>
    /// <exception cref="BootException">The flags cannot work, or DNS has no answer.</exception>
    public static async Task<(MemberOptions Member, IRegistry? Registry)> PrepareAsync(
        ServerOptions options, MemberOptions member, Logger log, CancellationToken cancellationToken)
    {
        DiscoverySettings flags = options.Discovery;
        if (flags.Ways == 0)
            return (member, null);
        if (Preflight.HasBegun(RealFileSystem.Instance, member))
        {
            log.For("discovery").Info("discovery is ignored: the member knows its cluster", ("data-dir", options.Member.DataDirectory));
            return (member, null);
        }
        if (flags.SrvDomain.Length > 0)
            return (member with { InitialCluster = await FindByDnsAsync(options, isMember: true, log, cancellationToken) }, null);
        if (member.JoinExisting)
        {
            throw new BootException(
                "discovery URL should not be set when joining existing initial cluster",
                "a token only begins a cluster: list the running members, and this one, in --initial-cluster instead");
        }
        IRegistry registry = Open(flags, log);
        MemberOptions alone = member with
        {
            // The others come from the registry. Ids are made with the token that all of them have.
            InitialCluster = string.Join(',', member.PeerUrls.Select(url => $"{options.Member.Name}={url}")),
            InitialClusterToken = flags.Url.Length > 0 ? flags.Url : flags.Token,
            ClusterDiscovery = new RegistryDiscovery(registry, TimeProvider.System, log.For("discovery")),
        };
        return (alone, registry);
    }

    /// <summary>The members for a proxy, which will not be one of them.</summary>
    /// <returns>In the form of <c>--initial-cluster</c>.</returns>
    /// <inheritdoc cref="PrepareAsync"/>
    public static async Task<string> FindClusterAsync(ServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        if (options.Discovery.SrvDomain.Length > 0)
            return await FindByDnsAsync(options, isMember: false, log, cancellationToken);
        if (options.Discovery.Ways == 0)
            return options.Member.InitialCluster;
        using IRegistry registry = Open(options.Discovery, log);
        return await new RegistryDiscovery(registry, TimeProvider.System, log.For("discovery")).ReadClusterAsync(cancellationToken);
    }

    /// <summary>Reads the TLS files for v3 discovery, if the next start would.</summary>
    /// <exception cref="BootException">They cannot be used.</exception>
    public static void CheckFiles(ServerOptions options)
    {
        if (options.Discovery.Endpoints.Count > 0 && UsesTls(options.Discovery)
            && !Preflight.HasBegun(RealFileSystem.Instance, options.Member))
        {
            NewTls(options.Discovery, Logger.None).Dispose();
        }
    }

    private static Task<string> FindByDnsAsync(ServerOptions options, bool isMember, Logger log, CancellationToken cancellationToken) =>
        new SrvDiscovery(options, DnsClient.FromFile().LookupSrv, log.For("discovery")).FindAsync(isMember, cancellationToken);

    private static IRegistry Open(DiscoverySettings flags, Logger log)
    {
        if (flags.Url.Length == 0)
            return new StoreRegistry(NewClient(flags, log), flags.Token, flags.RequestTimeout);
        const string Fix = "--discovery is the URL that a discovery service's /new answers, --discovery-proxy the URL of an HTTP proxy on the way to it";
        if (!Uri.TryCreate(flags.Url, UriKind.Absolute, out Uri? url) || url.Scheme is not ("http" or "https"))
            throw new BootException($"failed to join discovery cluster (parse \"{Secrets.HideLogins(flags.Url)}\": invalid URL)", Fix);
        try
        {
            if (flags.Proxy.Length > 0)
                log.For("discovery").Info("running proxy with discovery", ("proxy-url", Secrets.HideLogins(flags.Proxy)));
            return new KeysRegistry(url, flags.Proxy);
        }
        catch (UriFormatException exception)
        {
            throw new BootException($"failed to join discovery cluster (invalid proxy address \"{Secrets.HideLogins(flags.Proxy)}\": {exception.Message})", Fix, cause: exception);
        }
    }

    private static EtcdClient NewClient(DiscoverySettings flags, Logger log)
    {
        try
        {
            string[] user = flags.User.Split(':', 2);
            return new EtcdClient(new EtcdClientOptions
            {
                Endpoints = flags.Endpoints,
                Proxy = new EnvironmentProxy(),
                DialTimeout = flags.DialTimeout,
                KeepAliveTime = flags.KeepAliveTime,
                KeepAliveTimeout = flags.KeepAliveTimeout,
                Credentials = flags.User.Length == 0 ? null : new EtcdCredentials(user[0], user.Length > 1 ? user[1] : flags.Password),
                Tls = UsesTls(flags) ? NewTls(flags, log).ClientOptions() : null,
            });
        }
        catch (FormatException exception)
        {
            throw new BootException($"failed to join discovery cluster ({exception.Message})", "--discovery-endpoints is a list of client URLs of the etcd that keeps the tokens", cause: exception);
        }
    }

    private static bool UsesTls(DiscoverySettings flags) =>
        !flags.InsecureTransport || flags.CertFile.Length > 0 || flags.TrustedCaFile.Length > 0 || flags.Endpoints.Any(static endpoint => endpoint.StartsWith("https", StringComparison.Ordinal));

    private static TlsPolicy NewTls(DiscoverySettings flags, Logger log)
    {
        try
        {
            return TransportPolicies.LoadOne(
                new TlsSettings
                {
                    ClientCertFile = flags.CertFile,
                    ClientKeyFile = flags.KeyFile,
                    KeyProtection = flags.KeyProtection,
                    TrustedCaFile = flags.TrustedCaFile,
                    IsSelfSigned = flags.SkipsTlsVerification, // What proves nothing is not verified.
                },
                log,
                ("--client-cert-file", "--discovery-cert"), ("--client-key-file", "--discovery-key"));
        }
        catch (BootException refused)
        {
            throw new BootException(
                $"failed to join discovery cluster ({refused.Message})",
                $"check --discovery-cert, --discovery-key and --discovery-cacert: {refused.Fix}", cause: refused);
        }
    }
}
