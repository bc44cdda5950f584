using System.Net;
using Etcd.Api.Http;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Discovery;
using Etcd.Hosting.Listening;
using Etcd.Networking;
using Etcd.Networking.Sockets;
using Etcd.Proxy;
using Etcd.Proxy.Serving;
using Etcd.Server.Boot;
using Etcd.Tls;
using Microsoft.AspNetCore.Http;

namespace Etcd.Hosting.V2Proxying;

/// <summary>A v2 proxy in this process (<c>--proxy</c>): TLS of the clients ends here, and the members see the proxy's own certificate.</summary>
internal sealed class V2ProxyServer : IRunningServer
{
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(1);

    private readonly List<IAsyncDisposable> _parts = [];
    private readonly List<IDisposable> _clients = [];
    private readonly Logger _log;
    private WebFront? _front;

    private V2ProxyServer(Logger log) => _log = log;

    public Task<Exception?> Stopped { get; } = new TaskCompletionSource<Exception?>().Task;

    /// <exception cref="BootException">The members cannot be found.</exception>
    /// <exception cref="IOException">An address is in use or not ours.</exception>
    public static async Task<V2ProxyServer> StartAsync(ServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        var server = new V2ProxyServer(log.For("httpproxy"));
        try
        {
            await server.RunAsync(options, cancellationToken);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var patience = new CancellationTokenSource(s_stopPatience);
        if (_front is not null)
            await _front.StopAsync(patience.Token);
        foreach (IAsyncDisposable part in _parts.AsEnumerable().Reverse())
            await part.DisposeAsync();
        _clients.ForEach(static client => client.Dispose());
    }

    private async Task RunAsync(ServerOptions options, CancellationToken cancellationToken)
    {
        _log.Info("v2 proxy: this proxy supports v2 API only!");
        ListenSockets sockets = Own(ReservedListeners.Take(isShared: false, ("--listen-client-urls", options.ListenClientUrls)));
        string folder = Path.Combine(options.Member.DataDirectory, "proxy");
        TransportPolicies policies = Own(TransportPolicies.Load(options, _log, TimeProvider.System, clientPairFolder: Path.Combine(folder, "clientCerts")));
        var registry = new MetricRegistry();
        ProcessMetrics.Register(registry);
        var peers = new PeerSide(options, policies.Peer, sockets: null, registry, _log);
        _parts.Add(peers);
        var state = new ProxyStateFile(RealFileSystem.Instance, folder);
        var cluster = new ClusterMap(await FindPeersAsync(options, state, cancellationToken), peers.Links, state, _log);
        RealFileSystem.Instance.CreateDirectory(options.Member.DataDirectory);
        RealFileSystem.Instance.CreateDirectory(folder);

        TlsPolicy towardsMembers = Own(TransportPolicies.LoadOne(V2ProxyTls.TowardsMembers(options), _log));
        var dialer = new UpstreamDialer(
            options.Proxy.DialTimeout, options.Proxy.WriteTimeout, options.Proxy.ReadTimeout,
            async (stream, host, token) => await towardsMembers.DialAsync(stream, host, [], token));
        var proxy = new V2Proxy(options.Proxy.Options, Own(dialer.Create()), cluster.FindClientUrlsAsync, registry, TimeProvider.System, _log);
        _parts.Add(proxy);
        await proxy.StartAsync(cancellationToken);
        await ListenAsync(proxy, options, sockets, policies.Client, cancellationToken);
    }

    private async Task ListenAsync(V2Proxy proxy, ServerOptions options, ListenSockets sockets, TlsPolicy tls, CancellationToken cancellationToken)
    {
        // Compat: in a proxy, --host-whitelist rejects no caller but a browser.
        bool isAnyHostAllowed = options.HostWhitelist.Contains("*");
        var access = new AccessPolicy(hosts: isAnyHostAllowed ? ["*"] : [], options.Cors, [.. options.OwnHostNames, .. options.HostWhitelist]);
        _front = new WebFront(context => access.TryHandle(context, out Task answering) ? answering : ForwardAsync(context), _log, sockets);
        _parts.Add(_front);
        foreach (IGrouping<EndPoint, Uri> address in options.ListenClientUrls.GroupBy(ListenAddress.Of))
        {
            bool isSecure = address.Any(TransportPolicies.IsSecure);
            bool isMixed = isSecure && !address.All(TransportPolicies.IsSecure);
            _front.Listen(address.Key, isSecure ? listener => tls.Secure(listener, ListenerKind.V2Proxy, isMixed) : null);
        }
        await _front.StartAsync(cancellationToken);
        foreach (Uri url in options.ListenClientUrls)
            _log.Info("v2 proxy started listening on client requests", ("host", EndpointUrls.Print(url)));

        // A member would judge an invited page again, by its own --cors. Its CORS headers take the place of ours.
        Task ForwardAsync(HttpContext context)
        {
            foreach (string mark in access.Invites(context) ? BrowserRequest.Marks : [])
                context.Request.Headers.Remove(mark);
            return proxy.HandleAsync(context);
        }
    }

    /// <summary>What an earlier run wrote counts more than any flag: the members may have moved since.</summary>
    private async Task<IReadOnlyList<string>> FindPeersAsync(ServerOptions options, ProxyStateFile state, CancellationToken cancellationToken)
    {
        try
        {
            if (state.Read() is { Count: > 0 } known)
            {
                if (options.Discovery.Ways > 0)
                    _log.Warn("discovery is ignored since the proxy has already been initialized; valid cluster file found", ("cluster-file", state.Path));
                _log.Info("proxy using peer URLS from cluster file", ("peer-urls", known), ("cluster-file", state.Path));
                return known;
            }
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new BootException(exception.Message, $"remove {state.Path}; the proxy then finds the members by its flags", cause: exception);
        }
        string cluster = await DiscoverySetup.FindClusterAsync(options, _log, cancellationToken);
        string[] urls = [.. cluster.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(static member => member[(member.IndexOf('=', StringComparison.Ordinal) + 1)..].Trim())];
        if (urls.FirstOrDefault(static url => EndpointUrls.TryParse(url, out IReadOnlyList<Uri> parsed) is not null || parsed.Count != 1) is { } wrong)
            throw new BootException($"error setting up initial cluster: \"{wrong}\" is not a peer URL", "--initial-cluster of a proxy is that of the members: name=http://host:2380,…");
        _log.Info("proxy using peer URLS", ("peer-urls", urls));
        return urls;
    }

    private T Own<T>(T client)
        where T : IDisposable
    {
        _clients.Add(client);
        return client;
    }
}
