using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Etcd.Certificates.Verifying;
using Etcd.Networking;
using Etcd.Networking.Dialling;

namespace Etcd.Client.V2;

/// <summary>Sends HTTP requests to one endpoint. Errors have the texts of Go's client.</summary>
internal sealed class V2Transport : IDisposable
{
    private const string IndexHeader = "X-Etcd-Index";

    private static readonly HttpRequestOptionsKey<string> s_socketFile = new("socket-file");

    private readonly HttpMessageInvoker _http;
    private readonly TimeSpan? _answerTimeout;
    private readonly AuthenticationHeaderValue? _authorization;

    public V2Transport(V2ClientOptions options)
    {
        _answerTimeout = options.AnswerTimeout;
        if (options.Credentials is { } user)
            _authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user.UserName}:{user.Password}")));
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = DialAsync,
            ConnectTimeout = options.DialTimeout,
            AllowAutoRedirect = true,
            UseCookies = false,
            Proxy = new EnvironmentProxy(),
            SslOptions = options.Tls ?? ServerCertificateCheck.DefaultOptions(),
        };
        _http = new HttpMessageInvoker(handler, disposeHandler: true);
    }

    /// <summary>An endpoint as messages show it.</summary>
    public static string NameOf(Uri endpoint) => endpoint.AbsoluteUri.TrimEnd('/');

    /// <exception cref="V2EndpointException">No answer.</exception>
    public async Task<V2Answer> SendAsync(Uri endpoint, V2Request request, CancellationToken cancellationToken)
    {
        if (endpoint.Scheme is not ("http" or "https" or "unix" or "unixs"))
            throw new V2EndpointException($"unsupported protocol scheme \"{endpoint.Scheme}\"", isUnreachable: false);
        using HttpRequestMessage message = MessageTo(endpoint, request);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if (_answerTimeout is { } timeout && !request.IsWaiting)
            limit.CancelAfter(timeout);
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(message, limit.Token).ConfigureAwait(false);
            // The limit ends with the response's headers. From here on only the caller's token counts.
            limit.CancelAfter(Timeout.InfiniteTimeSpan);
            byte[] body = await response.Content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false);
            return new V2Answer(response.StatusCode, IndexOf(response), body);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && limit.IsCancellationRequested)
        {
            throw new V2EndpointException($"client: endpoint {NameOf(endpoint)} exceeded header timeout", isUnreachable: false);
        }
        catch (Exception problem) when (problem is HttpRequestException or IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            throw Translate(problem, endpoint);
        }
    }

    public void Dispose() => _http.Dispose();

    private HttpRequestMessage MessageTo(Uri endpoint, V2Request request)
    {
        // As in Go, unix://host:port is a socket file with the name host:port.
        bool isSocket = endpoint.Scheme.StartsWith("unix", StringComparison.Ordinal);
        Uri server = isSocket ? new Uri("http" + endpoint.AbsoluteUri["unix".Length..]) : endpoint;
        var message = new HttpRequestMessage(request.Method, request.UrlAt(server)) { Version = HttpVersion.Version11 };
        if (isSocket)
            message.Options.Set(s_socketFile, endpoint.Authority);
        message.Headers.Authorization = _authorization;
        if (request.Body is not null)
        {
            message.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(request.Body));
            message.Content.Headers.ContentType = new MediaTypeHeaderValue(request.ContentType);
        }
        return message;
    }

    private static ulong IndexOf(HttpResponseMessage response) =>
        response.Headers.TryGetValues(IndexHeader, out IEnumerable<string>? values)
        && ulong.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong index) ? index : 0;

    private static async ValueTask<Stream> DialAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        try
        {
            return context.InitialRequestMessage.Options.TryGetValue(s_socketFile, out string? file)
                ? new NetworkStream(
                    await Dialer.Default.ConnectAsync(new UnixDomainSocketEndPoint(file), cancellationToken).ConfigureAwait(false),
                    ownsSocket: true)
                : await Dialer.Default.OpenAsync(context, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException problem)
        {
            throw new V2EndpointException(DialText(context.DnsEndPoint, problem), isUnreachable: true, problem);
        }
    }

    // Go's text has the IP address that was tried, not the host name.
    private static string DialText(DnsEndPoint remote, SocketException problem) =>
        DialFailure.Describe(remote.Host == "localhost" ? "127.0.0.1" : remote.Host, remote.Port, problem);

    private static V2EndpointException Translate(Exception problem, Uri endpoint)
    {
        if (TlsAlerts.In(problem) is { } alert)
            return new V2EndpointException(alert, isUnreachable: false, problem);
        for (Exception? cause = problem; cause is not null; cause = cause.InnerException)
        {
            switch (cause)
            {
                case V2EndpointException known:
                    return known;
                case AuthenticationException handshake:
                    return new V2EndpointException(handshake.InnerException?.Message ?? handshake.Message, isUnreachable: false, problem);
                case SocketException { SocketErrorCode: SocketError.ConnectionReset }:
                    return new V2EndpointException($"read tcp {endpoint.Authority}: read: connection reset by peer", isUnreachable: true, problem);
                case HttpIOException { HttpRequestError: HttpRequestError.ResponseEnded }:
                    return new V2EndpointException("EOF", isUnreachable: false, problem);
                case TimeoutException:
                    return new V2EndpointException($"dial tcp {endpoint.Authority}: i/o timeout", isUnreachable: true, problem);
            }
        }
        return new V2EndpointException(problem.Message, isUnreachable: false, problem);
    }
}
