using System.Diagnostics;
using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Networking.Sockets;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Http;

/// <summary>Listens, and answers HTTP/1.1 and HTTP/2 requests. Add listeners, then start it once.</summary>
public sealed class HttpHost : IAsyncDisposable
{
    private const int HeapBytesPerMonitor = 1 << 20, LeastMonitors = 64;

    private static readonly TimeSpan s_drainPoll = TimeSpan.FromMilliseconds(5);

    private readonly List<HttpRole> _roles = [];
    private readonly CancellationTokenSource _draining = new();
    private readonly HttpLimits _limits;
    private readonly Logger _logger;
    private readonly ConnectionLimit _clients, _monitors;
    private readonly KestrelHost _kestrel;

    /// <param name="sockets">Has the addresses that were taken in advance; null if none were.</param>
    public HttpHost(HttpLimits limits, ListenSockets? sockets, Logger logger)
    {
        (_limits, _logger) = (limits, logger);
        DescriptorBudget descriptors = DescriptorBudget.OfProcess;
        _clients = new ConnectionLimit(descriptors, configured: null, ConnectionLimit.ReservedFromClients, logger) { Memory = limits.Memory };
        long mostMonitors = Math.Max(limits.Memory.HeapBytes / HeapBytesPerMonitor, LeastMonitors);
        _monitors = new ConnectionLimit(descriptors, mostMonitors, ConnectionLimit.ReservedFromMonitoring, logger)
        {
            IsForMonitoring = true,
        };
        _kestrel = new KestrelHost(logger, sockets) { Memory = limits.Memory };
    }

    /// <summary>The addresses on which the server listens, in the order of the <see cref="Listen"/> calls; empty before the start.</summary>
    public IEnumerable<EndPoint> EndPoints => _kestrel.EndPoints;

    /// <summary>Adds a listener.</summary>
    /// <param name="endPoint">An <see cref="IPEndPoint"/> (port 0: the kernel chooses) or a unix socket.</param>
    /// <param name="onTop">A protocol on top of HTTP/2; null if the listener serves only HTTP.</param>
    /// <param name="secure">Adds TLS to the listener's connections; null for clear text, where the first bytes of a connection
    /// tell HTTP/2 from HTTP/1.1.</param>
    public void Listen(EndPoint endPoint, HttpRole role, IProtocolOnHttp2? onTop = null, Action<ListenOptions>? secure = null)
    {
        // Compat: only gRPC servers count pings.
        HttpLimits ownLimits = onTop is null ? _limits with { MinPingInterval = TimeSpan.Zero } : _limits;
        _roles.Add(role);
        _kestrel.Listen(
            endPoint,
            secure,
            listener => listener.Use(next =>
                new ConnectionMux(next, role, onTop, ownLimits, _logger, TimeProvider.System, _draining.Token).OnConnectionAsync),
            role.IsForMonitoring ? _monitors : _clients);
    }

    /// <exception cref="IOException">An address is in use, or is not an address of this machine.</exception>
    public Task StartAsync(CancellationToken cancellationToken) =>
        _kestrel.StartAsync(new HttpApplication(_draining.Token), kestrel => KestrelLimits.Apply(kestrel, _limits), cancellationToken);

    /// <summary>Sends clients elsewhere without failing a request, and waits until they have left. Listeners close, except those for
    /// monitoring. HTTP/2 clients get a GOAWAY, and each HTTP/1.1 response closes its connection.</summary>
    /// <param name="limit">Of the wait.</param>
    public async Task DrainAsync(TimeSpan limit)
    {
        // Listeners first, or the clients would connect again.
        await Task.WhenAll(_roles.Select((role, index) => role.IsForMonitoring ? Task.CompletedTask : _kestrel.CloseListenerAsync(index)))
            .WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _draining.CancelAsync();
        long started = Stopwatch.GetTimestamp();
        do
            await Task.Delay(s_drainPoll); // At least once: a connection that was just accepted is not counted yet.
        while (_clients.Open > 0 && Stopwatch.GetElapsedTime(started) < limit);
    }

    /// <summary>Stops accepting and waits for open requests.</summary>
    /// <param name="cancellationToken">When it fires, connections that are still open are cut off.</param>
    public Task StopAsync(CancellationToken cancellationToken) => _kestrel.StopAsync(cancellationToken);

    public ValueTask DisposeAsync() => _kestrel.DisposeAsync();
}
