using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Etcd.Tls.Tests.Support;

/// <summary>Kestrel behind a policy. Answers every request with what it was told and who asked:
/// <c>HTTP/2 https CN=client 5</c> (protocol, scheme, certificate, bytes of the body), or echoes the body on <c>/echo</c>.</summary>
internal sealed class TlsServer : IAsyncDisposable
{
    private readonly WebApplication _application;

    private TlsServer(WebApplication application, TlsPolicy policy, LogLines sink, int port) =>
        (_application, Policy, Sink, Port) = (application, policy, sink, port);

    public TlsPolicy Policy { get; }

    public LogLines Sink { get; }

    public int Port { get; }

    public static async Task<TlsServer> StartAsync(
        TlsSettings settings, TlsEngine engine = TlsEngine.BestAvailable, ListenerKind kind = ListenerKind.Client, bool acceptsClearText = false,
        TimeProvider? clock = null, Etcd.Tls.Verification.INameLookup? lookup = null)
    {
        var sink = new LogLines();
        Logger log = sink.Log;
        TlsPolicy policy = TlsPolicy.Load(settings, log, clock ?? TimeProvider.System, lookup, engine);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Listen(IPAddress.Loopback, 0, listener =>
            {
                listener.Protocols = HttpProtocols.Http1AndHttp2;
                policy.Secure(listener, kind, acceptsClearText);
            });
        });
        WebApplication application = builder.Build();
        application.Run(AnswerAsync);
        await application.StartAsync(TestContext.Current.CancellationToken);
        return new TlsServer(application, policy, sink, new Uri(application.Urls.Single()).Port);
    }

    /// <summary>A client that trusts <paramref name="authority"/> only.</summary>
    public HttpClient NewClient(TestPki authority, TestPair? certificate = null, SslProtocols protocols = SslProtocols.None, Version? version = null, string scheme = "https")
    {
        var handler = new SocketsHttpHandler { SslOptions = ClientOptions(authority, certificate, protocols), UseProxy = false };
        return new HttpClient(handler)
        {
            BaseAddress = new Uri($"{scheme}://127.0.0.1:{Port}"),
            DefaultRequestVersion = version ?? HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }

    public static SslClientAuthenticationOptions ClientOptions(TestPki authority, TestPair? certificate, SslProtocols protocols)
    {
        var chain = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        chain.CustomTrustStore.ImportFromPem(authority.CaPem);
        var options = new SslClientAuthenticationOptions { CertificateChainPolicy = chain, EnabledSslProtocols = protocols, AllowTlsResume = false };
        if (certificate is not null)
            options.ClientCertificateContext =
                SslStreamCertificateContext.Create(TlsKeys.Shared.Prepare(certificate.Load()), null, offline: true);
        return options;
    }

    public async ValueTask DisposeAsync()
    {
        await _application.StopAsync(CancellationToken.None);
        await _application.DisposeAsync();
        Policy.Dispose();
    }

    private static async Task AnswerAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        if (context.Request.Path == "/echo")
        {
            // Not while reading: .NET's client sends its whole request before it reads.
            await context.Response.Body.WriteAsync(body.ToArray());
            return;
        }
        string caller = context.Connection.ClientCertificate?.Subject ?? "nobody";
        await context.Response.WriteAsync($"{context.Request.Protocol} {context.Request.Scheme} {caller} {body.Length}");
    }
}
