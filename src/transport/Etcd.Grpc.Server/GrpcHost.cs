using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Grpc.Server;

/// <summary>Listens, and answers gRPC calls and HTTP requests. Add listeners, then start it once.</summary>
public sealed class GrpcHost : IAsyncDisposable
{
    private readonly GrpcApplication _application;
    private readonly HttpHost _http;

    public GrpcHost(ServerMethodTable methods, ICallGate gate, GrpcServerMetrics metrics, GrpcServerOptions options, Logger logger)
    {
        _application = new GrpcApplication(methods, gate, metrics, options, logger);
        options.Recorder.Add(metrics);
        options.Recorder.Add(new CallLog(logger, options.SlowCall));
        _http = new HttpHost(options.HttpLimits, options.Sockets, logger);
    }

    /// <summary>The addresses on which the server listens, in the order of the <see cref="Listen"/> calls; empty before the start.</summary>
    public IEnumerable<EndPoint> EndPoints => _http.EndPoints;

    /// <summary>Streaming calls now open, to be aborted when what they rely on is gone.</summary>
    public IEnumerable<ServerCall> Streams => _application.Streams;

    /// <summary>Adds a listener.</summary>
    /// <param name="endPoint">An <see cref="IPEndPoint"/> (port 0: the kernel chooses) or a unix socket.</param>
    /// <param name="secure">Adds TLS to the listener's connections; null for clear text, where the first bytes of a connection
    /// tell HTTP/2 from HTTP/1.1.</param>
    public void Listen(EndPoint endPoint, ListenerRole role, Action<ListenOptions>? secure = null) =>
        _http.Listen(endPoint, role, role.ServesGrpc ? _application : null, secure);

    /// <exception cref="IOException">An address is in use, or is not an address of this machine.</exception>
    public Task StartAsync(CancellationToken cancellationToken) => _http.StartAsync(cancellationToken);

    /// <inheritdoc cref="HttpHost.DrainAsync"/>
    public Task DrainAsync(TimeSpan limit) => _http.DrainAsync(limit);

    /// <summary>Ends open streams with <paramref name="reason"/>, stops accepting, and waits for unary calls to finish.</summary>
    /// <param name="cancellationToken">When it fires, connections that are still open are cut off. Give it a limit: a client that ignores
    /// GOAWAY may keep its connection.</param>
    public async Task StopAsync(GrpcStatus reason, CancellationToken cancellationToken)
    {
        try
        {
            // Streams first: Kestrel closes a connection by itself only if it is idle when the stop reaches it.
            await _application.StopStreamsAsync(reason, cancellationToken);
        }
        catch (OperationCanceledException)
        {
            // Out of time; Kestrel cuts the connections off.
        }
        await _http.StopAsync(cancellationToken);
    }

    public ValueTask DisposeAsync() => _http.DisposeAsync();
}
