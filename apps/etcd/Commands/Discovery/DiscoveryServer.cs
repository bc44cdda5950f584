using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Hosting;
using Etcd.Hosting.Listening;
using Etcd.Networking.Sockets;
using Etcd.Proxy;
using Etcd.Proxy.DiscoveryServing;
using Etcd.Proxy.Serving;
using Etcd.Server.Boot;
using Etcd.Tls;

namespace Etcd.App.Commands.Discovery;

/// <summary>The discovery service in this process (<c>etcd discovery</c>).</summary>
internal sealed class DiscoveryServer : IRunningServer
{
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_dialLimit = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_writeLimit = TimeSpan.FromSeconds(5);

    private readonly WebFront _front;
    private readonly IDisposable[] _clients;

    private DiscoveryServer(WebFront front, params IDisposable[] clients) => (_front, _clients) = (front, clients);

    public Task<Exception?> Stopped { get; } = new TaskCompletionSource<Exception?>().Task;

    /// <exception cref="BootException">A certificate or a key is wrong.</exception>
    /// <exception cref="IOException">The address is in use or not ours.</exception>
    public static async Task<DiscoveryServer> StartAsync(DiscoveryServerOptions options, Logger log, CancellationToken cancellationToken)
    {
        log = log.For("discovery");
        ListenSockets sockets = ReservedListeners.Take(isShared: false, ("--addr", [options.Listen]));
        var registry = new MetricRegistry();
        ProcessMetrics.Register(registry);
        var tls = new TlsSettings { KeyProtection = new(options.KeyPasswordFile) };
        TlsPolicy own = TransportPolicies.LoadOne(tls with { CertFile = options.CertFile, KeyFile = options.KeyFile }, log);
        TlsPolicy backing = TransportPolicies.LoadOne(
            tls with
            {
                ClientCertFile = options.BackingCertFile,
                ClientKeyFile = options.BackingKeyFile,
                TrustedCaFile = options.BackingCaFile,
            },
            log);
        var dialer = new UpstreamDialer(s_dialLimit, s_writeLimit, TimeSpan.Zero, async (stream, host, token) => await backing.DialAsync(stream, host, [], token));
        HttpMessageInvoker client = dialer.Create();
        var settings = new DiscoveryOptions { Backing = options.Backing, Prefix = options.Prefix, TokenTtl = options.TokenTtl };
        var front = new WebFront(new DiscoveryService(settings, client, registry, log).HandleAsync, log, sockets);
        var server = new DiscoveryServer(front, client, own, backing, sockets);
        try
        {
            front.Listen(ListenAddress.Of(options.Listen), options.CertFile.Length > 0 ? listener => own.Secure(listener, ListenerKind.Client) : null);
            await front.StartAsync(cancellationToken);
            log.Info("discovery service started listening", ("address", front.EndPoints.First().ToString()), ("etcd", options.Backing.Select(static url => url.OriginalString)));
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
        await _front.StopAsync(patience.Token);
        await _front.DisposeAsync();
        Array.ForEach(_clients, static client => client.Dispose());
    }
}
