using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Etcd.Certificates.Verifying;
using Etcd.Cli;
using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Networking;
using Etcd.Networking.Dialling;
using Etcdctl.Globals;

namespace Etcdctl.Commands.LocalConsole;

/// <summary>HTTP to one endpoint, in any spelling that <c>--endpoints</c> takes. Thread-safe.</summary>
internal sealed class MemberLink : IDisposable
{
    private readonly HttpMessageInvoker _http;
    private readonly EndpointAddress _address;
    private readonly Dialer _dialer;
    private readonly Globals.TlsFiles? _tls;
    private readonly string _origin;

    public MemberLink(string endpoint, ClientSettings settings, Terminal terminal)
    {
        (Endpoint, _address) = (endpoint, EndpointAddress.Parse(endpoint));
        _tls = (_address.IsTls ?? settings.Tls.Load() is not null) ? settings.Tls : null;
        _dialer = new Dialer { Proxy = ClientSettings.ProxyOf(terminal) };
        (string host, int port) = _address.Target.SocketPath is null ? (_address.Target.Host, _address.Target.Port) : ("localhost", -1);
        _origin = new UriBuilder(_tls is null ? "http" : "https", host, port).Uri.GetLeftPart(UriPartial.Authority);
        _http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectCallback = (_, token) => ConnectAsync(token),
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ResponseDrainTimeout = TimeSpan.Zero, // A stream that is left has no end to wait for.
        });
    }

    public string Endpoint { get; }

    /// <param name="limit">For the head of the response. Its body may go on for hours.</param>
    /// <exception cref="HttpRequestException">There is no response. Its message is the cause.</exception>
    public async Task<HttpResponseMessage> SendAsync(
        RelayedRequest request, string? token, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var message = new HttpRequestMessage(request.Method, _origin + request.Target);
        if (request.Body is not null)
            message.Content = new ByteArrayContent(request.Body);
        if (request.ContentType is not null)
            message.Content?.Headers.TryAddWithoutValidation("Content-Type", request.ContentType);
        message.Headers.Add($"Grpc-Metadata-{GrpcHeaders.ThisMember}", "true");
        if (token is not null)
            message.Headers.TryAddWithoutValidation("Authorization", token);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(limit);
        try
        {
            return await _http.SendAsync(message, patience.Token);
        }
        catch (OperationCanceledException timeout) when (!cancellationToken.IsCancellationRequested)
        {
            throw new HttpRequestException($"no response within {limit.TotalSeconds:0.#} s", timeout);
        }
        catch (HttpRequestException problem)
        {
            throw new HttpRequestException(TlsAlerts.In(problem) ?? problem.GetBaseException().Message, problem);
        }
    }

    /// <summary>The endpoint of another listener of the same member.</summary>
    /// <returns>Null if credentials would go to another host than the user has named, or without TLS.</returns>
    public string? OnSameHost(string listenUrl) =>
        Uri.TryCreate(listenUrl, UriKind.Absolute, out Uri? url) && (url.Scheme == "https" || (url.Scheme == "http" && _tls is null))
            && new Uri(_origin) is var own && (own.IsLoopback || !url.IsLoopback)
            ? $"{url.Scheme}://{own.Host}:{url.Port}"
            : null;

    public void Dispose() => _http.Dispose();

    private async ValueTask<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        EndPoint remote = _address.Target.SocketPath is { } path
            ? new UnixDomainSocketEndPoint(path)
            : new DnsEndPoint(_address.Target.Host, _address.Target.Port);
        var plain = new NetworkStream(await _dialer.ConnectAsync(remote, cancellationToken), ownsSocket: true);
        if (_tls is null)
            return plain;
        var secure = new SslStream(plain);
        try
        {
            // Read for each connection: a console stays open across renewals and rotations.
            SslClientAuthenticationOptions options = _tls.Load() ?? ServerCertificateCheck.DefaultOptions();
            options.TargetHost ??= _address.Target.Host;
            await secure.AuthenticateAsClientAsync(options, cancellationToken);
            return secure;
        }
        catch
        {
            await secure.DisposeAsync();
            throw;
        }
    }
}
