using System.Net;
using Etcd.Certificates.Verifying;
using Etcd.Networking.Dialling;
using Etcd.Proxy.Forwarding;

namespace Etcd.Proxy;

/// <summary>How a proxy connects to the servers that answer its clients. Zero means no limit.</summary>
/// <param name="DialTimeout">For connecting, TLS included.</param>
/// <param name="WriteTimeout">For each piece that is sent.</param>
/// <param name="ReadTimeout">Between two pieces that arrive; watches are silent for longer than any limit.</param>
/// <param name="SecureAsync">Puts TLS on a connection to a host, which it disposes if that fails; null: the system's authorities judge, and no certificate is shown.</param>
public sealed record UpstreamDialer(
    TimeSpan DialTimeout, TimeSpan WriteTimeout, TimeSpan ReadTimeout, Func<Stream, string, CancellationToken, ValueTask<Stream>>? SecureAsync)
{
    /// <summary>A client that changes nothing: no redirects, no cookies, no decompression.</summary>
    public HttpMessageInvoker Create()
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = DialTimeout > TimeSpan.Zero ? DialTimeout : Timeout.InfiniteTimeSpan,
            ConnectCallback = ConnectAsync,
            SslOptions = ServerCertificateCheck.DefaultOptions(),
            // A member that closes idle connections would be taken for dead: leave before it does (docs/formats/peer.md#connections).
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(3),
            MaxConnectionsPerServer = int.MaxValue,
            AllowAutoRedirect = false,
            UseCookies = false,
            // ConnectAsync makes the tunnel for https, because it also does the handshake.
            Proxy = new EnvironmentProxy(static url => url.Scheme == Uri.UriSchemeHttps),
            AutomaticDecompression = DecompressionMethods.None,
            ActivityHeadersPropagator = null,
        };
        return new HttpMessageInvoker(handler);
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        bool isSecure = context.InitialRequestMessage.RequestUri?.Scheme == Uri.UriSchemeHttps;
        Stream stream = await (isSecure ? Dialer.Tunnelling : Dialer.Default).OpenAsync(context, cancellationToken);
        if (WriteTimeout > TimeSpan.Zero || ReadTimeout > TimeSpan.Zero)
            stream = new TimedStream(stream, ReadTimeout, WriteTimeout);
        return SecureAsync is not null && isSecure
            ? await SecureAsync(stream, context.DnsEndPoint.Host, cancellationToken)
            : stream;
    }
}
