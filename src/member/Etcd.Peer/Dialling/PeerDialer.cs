using System.Net;
using System.Net.Sockets;
using Etcd.Foundation.Platform;
using Etcd.Networking.Dialling;
using Etcd.Networking.Polling;
using Etcd.Server.Peers;

namespace Etcd.Peer.Dialling;

/// <summary>The two HTTP clients of a member (docs/formats/peer.md#connections): one for streams, which live on connections of their own,
/// one for all requests that end.</summary>
internal sealed class PeerDialer : IDisposable
{
    /// <summary>How long an idle connection is kept. It is longer than the 4 s between two probes or regular questions, so that these need
    /// no handshake. It is shorter than the 5 s after which etcd from 3.5 on closes a connection, which would fail a request.</summary>
    public static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(4.6);

    private static readonly HttpRequestOptionsKey<bool> s_wasDialled = new("etcd.was-dialled");

    private readonly PeerOptions _options;
    private readonly PeerSource _source;
    private readonly bool _ownsRequests;

    /// <param name="carriesRaft">Socket threads read its streams, and go on with what they have read. That code must not block.</param>
    /// <param name="shared">Has the connections for requests, and outlives this dialer; null for connections of its own.</param>
    public PeerDialer(PeerOptions options, bool carriesRaft, PeerDialer? shared = null)
    {
        (_options, _source, _ownsRequests) = (options, new PeerSource(options.LocalAddress, options.LocalName), shared is null);
        Streams = Client(isForPolling: carriesRaft);
        Requests = shared?.Requests ?? Client(isForPolling: false);
    }

    public HttpMessageInvoker Streams { get; }

    public HttpMessageInvoker Requests { get; }

    /// <exception cref="HttpRequestException">The URL cannot be dialled.</exception>
    public static HttpRequestMessage Request(HttpMethod method, string peerUrl, string path)
    {
        if (!PeerUri.TryMake(peerUrl, path, out Uri? uri))
            throw new HttpRequestException($"peer URL {peerUrl} cannot be dialled");
        return new HttpRequestMessage(method, uri) { Version = HttpVersion.Version11, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
    }

    public void Dispose()
    {
        Streams.Dispose();
        if (_ownsRequests)
            Requests.Dispose();
    }

    private HttpMessageInvoker Client(bool isForPolling) => new(new ConnectionPool(() => NewHandler(isForPolling), _options.Tls));

    private SocketsHttpHandler NewHandler(bool isForPolling)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = _options.DialTimeout,
            ConnectCallback = (context, cancellationToken) => ConnectAsync(isForPolling, context, cancellationToken),
            PooledConnectionIdleTimeout = IdleLimit,
            AllowAutoRedirect = false,
            UseCookies = false,
            AutomaticDecompression = DecompressionMethods.None,
            Proxy = new EnvironmentProxy(PeerUri.IsSocket),
            // A stream that is given up is closed at once; its remaining bytes are not read.
            MaxResponseDrainSize = 0,
            // Peers do not trace; the header would only cost bytes.
            ActivityHeadersPropagator = null,
        };
        // Only through a proxy; otherwise ConnectAsync does the TLS handshake.
        if (_options.Tls is { } tls)
            handler.SslOptions = tls.ClientOptions();
        return handler;
    }

    private async ValueTask<Stream> ConnectAsync(
        bool isForPolling, SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        // If a connection is closed before it answers, the HTTP client tries up to three more, at once. Our own pauses are to count instead.
        HttpRequestOptions request = context.InitialRequestMessage.Options;
        if (request.TryGetValue(s_wasDialled, out _))
            throw new IOException("the connection was closed before an answer came");
        request.Set(s_wasDialled, true);
        DnsEndPoint target = context.DnsEndPoint;
        string? file = PeerUri.SocketFile(target.Host, target.Port);
        Socket socket = await _source.ConnectAsync(
            file is null ? target : new UnixDomainSocketEndPoint(file), isForPolling, cancellationToken);
        Stream stream = isForPolling
            ? new ConnectedStream(ConnectedSocket.Open(socket))
            : new NetworkStream(socket, ownsSocket: true);
        try
        {
            if (file is null && !isForPolling)
                ProbeWhileSilent(socket);
            // No ALPN: Go's members offer only HTTP/2 there, and speak HTTP/1.1 to clients without it.
            return _options.Tls is { } tls && IsSecure(context)
                ? await tls.DialAsync(stream, NameOf(target.Host), [], cancellationToken)
                : stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes TCP probe a silent connection every second. A member that waits for a response sends nothing else, so it would not
    /// learn that the connection is gone. A peer that is merely slow passes the probes.</summary>
    private void ProbeWhileSilent(Socket socket)
    {
        const int FewestProbes = 5, MostProbes = 127; // Linux takes no more.
        int probes = Math.Clamp((int)_options.ReadTimeout.TotalSeconds, FewestProbes, MostProbes);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, probes);
        }
        catch (SocketException) when (!Os.IsUnix)
        {
            // Older versions of Windows, and Wine, have a fixed number of probes.
        }
    }

    /// <summary>Whether TLS begins on this very connection; one to a proxy is a tunnel first.</summary>
    private static bool IsSecure(SocketsHttpConnectionContext context) =>
        context.InitialRequestMessage.RequestUri is { Scheme: "https" } uri
        && NameOf(uri.IdnHost) == NameOf(context.DnsEndPoint.Host) && uri.Port == context.DnsEndPoint.Port;

    /// <summary>A host as certificates name it: an IPv6 address without brackets and zone.</summary>
    private static string NameOf(string host) => host.Trim('[', ']').Split('%')[0];
}
