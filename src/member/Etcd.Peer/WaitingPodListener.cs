using System.Net;
using Etcd.Foundation.Logging;
using Etcd.Http;
using Etcd.Networking.Sockets;
using Etcd.Peer.Serving;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Etcd.Peer;

/// <summary>Holds the peer port of a pod that has no member, and tells callers its state (docs/formats/joining.md#pods).</summary>
/// <remarks>Without TLS, because a cluster that has not begun has no CAs.</remarks>
public sealed class WaitingPodListener : IHttpApplication<HttpContext>, IAsyncDisposable
{
    private const int MaxConnections = 64;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    private readonly KestrelHost _kestrel;
    private readonly string _text;

    // Members call with TLS, which would fill the log.
    private WaitingPodListener(string text, ListenSockets sockets) => (_text, _kestrel) = (text, new(Logger.None, sockets));

    /// <param name="peerUrl">The advertised one.</param>
    /// <exception cref="IOException">An address is in use or not ours.</exception>
    public static async Task<WaitingPodListener> StartAsync(
        string state, string peerUrl, IEnumerable<EndPoint> addresses, ListenSockets sockets, CancellationToken cancellationToken)
    {
        var listener = new WaitingPodListener($"{state} {peerUrl}", sockets);
        foreach (EndPoint address in addresses)
            listener._kestrel.Listen(address, secure: null);
        await listener._kestrel.StartAsync(listener, static kestrel => Limit(kestrel.Limits), cancellationToken);
        return listener;
    }

    public HttpContext CreateContext(IFeatureCollection contextFeatures) => new DefaultHttpContext(contextFeatures);

    public Task ProcessRequestAsync(HttpContext context)
    {
        context.Response.Headers.Connection = "close";
        return HttpMethods.IsGet(context.Request.Method) && context.Request.Path == PodEndpoint.Path
            ? PlainReply.TextAsync(context, _text)
            : PlainReply.ErrorAsync(context, StatusCodes.Status503ServiceUnavailable, "the pod has no data yet");
    }

    public void DisposeContext(HttpContext context, Exception? exception)
    {
    }

    public async ValueTask DisposeAsync()
    {
        await _kestrel.StopAsync(new CancellationToken(canceled: true));
        await _kestrel.DisposeAsync();
    }

    /// <summary>Reads a response. It must name the pod, because DNS that lags may lead to the pod of another cluster.</summary>
    internal static string? StateIn(string text, string peerUrl) =>
        text.EndsWith($" {peerUrl}", StringComparison.Ordinal) ? text[..^(peerUrl.Length + 1)] : null;

    private static void Limit(KestrelServerLimits limits) =>
        (limits.MaxConcurrentConnections, limits.RequestHeadersTimeout, limits.KeepAliveTimeout) = (MaxConnections, s_patience, s_patience);
}
