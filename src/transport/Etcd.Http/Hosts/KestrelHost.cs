using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Http.Sockets;
using Etcd.Networking.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Etcd.Http;

/// <summary>Kestrel without a web host around it, which would take over the signals of the process. Add listeners, then start it once.</summary>
/// <param name="logger">Gets Kestrel's own warnings and errors.</param>
/// <param name="sockets">Has the addresses that were taken in advance; null if none were.</param>
/// <param name="limit">Limits the connections of all listeners together; null for no limit.</param>
public sealed class KestrelHost(Logger logger, ListenSockets? sockets = null, ConnectionLimit? limit = null) : IAsyncDisposable
{
    private readonly List<Action<KestrelServerOptions>> _listens = [];
    private readonly List<ListenOptions> _listeners = [];
    private ServiceProvider? _services;
    private IServer? _server;
    private SocketListeners? _transport;

    /// <summary>The addresses on which the server listens, in the order of the <see cref="Listen"/> calls; empty before the start.</summary>
    public IEnumerable<EndPoint> EndPoints => _listeners.Select(static listener => listener.EndPoint);

    /// <summary>Limits the buffers of all connections together; null for no limit.</summary>
    internal MemoryAccountant? Memory { get; init; }

    /// <summary>A connection that has sent much goes to the end of the thread pool's queue, so that thousands of others get a
    /// thread.</summary>
    public bool WritersTakeTurns { get; init; } = true;

    /// <summary>Adds a listener.</summary>
    /// <param name="endPoint">An <see cref="IPEndPoint"/> (port 0: the kernel chooses) or a unix socket.</param>
    /// <param name="secure">Adds TLS to the listener's connections; null for clear text.</param>
    /// <param name="serve">Adds connection middleware after TLS, for example for other protocols than HTTP/1.1.</param>
    /// <param name="ownLimit">Takes the place of the common limit.</param>
    public void Listen(EndPoint endPoint, Action<ListenOptions>? secure, Action<ListenOptions>? serve = null, ConnectionLimit? ownLimit = null)
    {
        _listens.Add(kestrel =>
        {
            if (endPoint is IPEndPoint address)
                kestrel.Listen(address, Configure);
            else
                kestrel.Listen(endPoint, Configure);
        });

        void Configure(ListenOptions listener)
        {
            listener.Protocols = HttpProtocols.Http1;
            if (logger.IsEnabled(LogLevel.Debug))
                listener.Use(KestrelLog.Follow(logger));
            if ((ownLimit ?? limit) is { } connections)
                listener.Use(next => connections.Guard(next, isSecure: secure is not null));
            if (secure is null)
                listener.Use(next => new ClearTextGuard(next, logger).OnConnectionAsync);
            else
                secure(listener);
            serve?.Invoke(listener);
            _listeners.Add(listener);
        }
    }

    /// <param name="limit">Sets Kestrel's limits.</param>
    /// <exception cref="IOException">An address is in use, or is not an address of this machine.</exception>
    public Task StartAsync<TContext>(IHttpApplication<TContext> application, Action<KestrelServerOptions> limit, CancellationToken cancellationToken)
        where TContext : notnull
    {
        _transport = new SocketListeners(sockets ?? new ListenSockets(), Memory, WritersTakeTurns);
        _services = KestrelFactory.CreateServices(
            kestrel =>
            {
                kestrel.AddServerHeader = false;
                limit(kestrel);
                _listens.ForEach(listen => listen(kestrel));
            },
            new KestrelLog(logger),
            _transport);
        _server = _services.GetRequiredService<IServer>();
        return _server.StartAsync(application, cancellationToken);
    }

    /// <inheritdoc cref="SocketListeners.CloseAsync"/>
    internal Task CloseListenerAsync(int index) => _transport!.CloseAsync(index);

    /// <summary>Stops accepting and waits for open requests. Does nothing before the start.</summary>
    /// <param name="cancellationToken">When it fires, connections that are still open are cut off.</param>
    public Task StopAsync(CancellationToken cancellationToken) => _server?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public ValueTask DisposeAsync() => _services?.DisposeAsync() ?? ValueTask.CompletedTask;
}
