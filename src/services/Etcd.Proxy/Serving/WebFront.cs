using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Etcd.Networking.Sockets;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Proxy.Serving;

/// <summary>Kestrel and one handler for all requests. Add listeners, then start it once.</summary>
/// <param name="sockets">Has the addresses that were taken in advance; null if none were.</param>
public sealed class WebFront(RequestDelegate handleAsync, Logger log, ListenSockets? sockets = null) : IAsyncDisposable
{
    private const int MostConnections = 10_000;

    private readonly KestrelHost _kestrel = new(log, sockets);

    /// <summary>Where the server really listens, in the order of the <see cref="Listen"/> calls.</summary>
    public IEnumerable<EndPoint> EndPoints => _kestrel.EndPoints;

    /// <param name="endPoint">An <see cref="IPEndPoint"/> (port 0: the kernel chooses) or a unix socket.</param>
    /// <param name="secure">Adds TLS to the listener's connections; null for clear text.</param>
    public void Listen(EndPoint endPoint, Action<ListenOptions>? secure = null) => _kestrel.Listen(endPoint, secure, listener =>
    {
        // HTTP/2 needs TLS: only there a client can say beforehand that it will speak it.
        if (secure is not null)
            listener.Protocols = HttpProtocols.Http1AndHttp2;
    });

    /// <exception cref="IOException">An address is in use or not ours.</exception>
    public Task StartAsync(CancellationToken cancellationToken) => _kestrel.StartAsync(new Application(handleAsync, log), Limit, cancellationToken);

    /// <summary>Stops accepting and waits for requests to end.</summary>
    /// <param name="cancellationToken">When it fires, what still runs is cut off.</param>
    public Task StopAsync(CancellationToken cancellationToken) => _kestrel.StopAsync(cancellationToken);

    public ValueTask DisposeAsync() => _kestrel.DisposeAsync();

    private static void Limit(KestrelServerOptions kestrel)
    {
        kestrel.Limits.MaxConcurrentConnections = MostConnections;
        kestrel.Limits.MaxRequestBodySize = null; // The handlers know their own limits.
        kestrel.Limits.MinResponseDataRate = null; // Watches are silent between events.
    }

    /// <summary>The failure of a request ends here.</summary>
    private sealed class Application(RequestDelegate handleAsync, Logger log) : IHttpApplication<HttpContext>
    {
        public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

        public async Task ProcessRequestAsync(HttpContext context)
        {
            try
            {
                await handleAsync(context);
            }
            catch (Exception) when (context.RequestAborted.IsCancellationRequested)
            {
                // The caller has closed the connection.
            }
            catch (Exception exception)
            {
                log.Warn("failed to handle a request", ("path", context.Request.Path.Value), LogField.Error(exception));
                if (context.Response.HasStarted)
                    context.Abort(); // So that the caller does not take an incomplete answer for a whole one.
                else
                    context.Response.StatusCode = StatusCodes.Status500InternalServerError;
            }
        }

        public void DisposeContext(HttpContext context, Exception? exception)
        {
        }
    }
}
