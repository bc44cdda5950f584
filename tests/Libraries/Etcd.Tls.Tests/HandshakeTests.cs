using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Etcd.Cryptography;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;

namespace Etcd.Tls.Tests;

/// <summary>Real connections from .NET's own client, over both engines.</summary>
public sealed class HandshakeTests : IDisposable
{
    private readonly TestPki _pki = new();

    private TlsSettings Mutual(TestPair server) => new() { CertFile = server.Cert, KeyFile = server.Key, ClientCertAuth = true, TrustedCaFile = _pki.CaFile };

    [Theory]
    [CombinatorialEngines]
    public async Task Https_EveryVersionAndProtocol_IsServed(TlsEngine engine, SslProtocols protocols, int httpMajor)
    {
        Assert.SkipUnless(SystemCryptography.Current.HasTls13 || protocols != SslProtocols.Tls13, "needs TLS 1.3");
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key }, engine);
        using HttpClient client = host.NewClient(_pki, protocols: protocols, version: httpMajor == 2 ? HttpVersion.Version20 : HttpVersion.Version11);
        string answer = await client.GetStringAsync("/", TestContext.Current.CancellationToken);
        Assert.Equal($"HTTP/{(httpMajor == 2 ? "2" : "1.1")} https nobody 0", answer);
    }

    [Theory]
    [InlineData(TlsEngine.BestAvailable)]
    [InlineData(TlsEngine.SslStream)]
    public async Task Mutual_GoodCertificate_IsKnownAbove(TlsEngine engine)
    {
        await using TlsServer host = await TlsServer.StartAsync(Mutual(_pki.Issue()), engine);
        using HttpClient client = host.NewClient(_pki, _pki.Issue("ann", [TestPki.ClientAuth], hosts: []));
        Assert.Equal("HTTP/2 https CN=ann 0", await client.GetStringAsync("/", TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData(TlsEngine.BestAvailable)]
    [InlineData(TlsEngine.SslStream)]
    public async Task Mutual_NoOrForeignCertificate_IsRefusedAndExplained(TlsEngine engine)
    {
        using var foreign = new TestPki("foreign CA");
        await using TlsServer host = await TlsServer.StartAsync(Mutual(_pki.Issue()), engine);
        foreach (TestPair? pair in new[] { null, foreign.Issue("mallory") })
        {
            using HttpClient client = host.NewClient(_pki, pair);
            await Assert.ThrowsAnyAsync<HttpRequestException>(() => client.GetStringAsync("/", TestContext.Current.CancellationToken));
        }
        await host.Sink.ShowsAsync(static line => line.Contains("error=tls: client didn't provide a certificate", StringComparison.Ordinal) && line.Contains("flag=--client-cert-auth", StringComparison.Ordinal));
        await host.Sink.ShowsAsync(static line =>
            line.StartsWith("rejected connection on client endpoint remote-addr=127.0.0.1", StringComparison.Ordinal)
            && line.Contains("x509: certificate signed by unknown authority", StringComparison.Ordinal) && line.Contains("subject=CN=mallory issuer=CN=foreign CA", StringComparison.Ordinal));
    }

    [Fact]
    public async Task ForeignCertificate_WhereTheCaFileIsManaged_IsLoggedWithThatFix()
    {
        using var foreign = new TestPki("foreign CA");
        await using TlsServer host = await TlsServer.StartAsync(Mutual(_pki.Issue()) with { UnknownAuthorityFix = "ask doctor" });
        using HttpClient client = host.NewClient(_pki, foreign.Issue("c"));
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => client.GetStringAsync("/", TestContext.Current.CancellationToken));
        await host.Sink.ShowsAsync(static line => line.Contains("ask doctor", StringComparison.Ordinal));
    }

    /// <summary>Many records and backpressure in both directions, with the flow control of HTTP/2 and without it.</summary>
    [Theory]
    [InlineData(TlsEngine.BestAvailable, 1)]
    [InlineData(TlsEngine.BestAvailable, 2)]
    [InlineData(TlsEngine.SslStream, 2)]
    public async Task Echo_ManyMegabytes_ComeBackWhole(TlsEngine engine, int httpMajor)
    {
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key }, engine);
        using HttpClient client = host.NewClient(_pki, version: httpMajor == 2 ? HttpVersion.Version20 : HttpVersion.Version11);
        byte[] body = new byte[(8 * 1024 * 1024) + 12345];
        new Random(7).NextBytes(body);
        using HttpResponseMessage response = await client.PostAsync("/echo", new ByteArrayContent(body), TestContext.Current.CancellationToken);
        Assert.Equal(SHA256.HashData(body), SHA256.HashData(await response.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken)));
    }

    /// <summary>The peer port serves HTTP/1.1 alone: what is agreed on must be what it speaks.</summary>
    [Theory]
    [InlineData(TlsEngine.BestAvailable)]
    [InlineData(TlsEngine.SslStream)]
    public async Task PeerPort_AgreesOnHttp11(TlsEngine engine)
    {
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key }, engine, ListenerKind.Peer);
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, host.Port, TestContext.Current.CancellationToken);
        await using var stream = new SslStream(socket.GetStream());
        SslClientAuthenticationOptions options = TlsServer.ClientOptions(_pki, null, SslProtocols.None);
        options.TargetHost = "127.0.0.1";
        options.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
        await stream.AuthenticateAsClientAsync(options, TestContext.Current.CancellationToken);
        Assert.Equal(SslApplicationProtocol.Http11, stream.NegotiatedApplicationProtocol);
    }

    [Theory]
    [InlineData(ListenerKind.Client, "--listen-client-urls")]
    [InlineData(ListenerKind.Peer, "--listen-peer-urls")]
    [InlineData(ListenerKind.Metrics, "--listen-metrics-urls")]
    public async Task Http_ToHttpsAddress_IsClosedAndLogged(ListenerKind kind, string flag)
    {
        TestPair server = _pki.Issue();
        await using TlsServer host =
            await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key }, kind: kind);
        using HttpClient client = host.NewClient(_pki, version: HttpVersion.Version11, scheme: "http");
        client.DefaultVersionPolicy = HttpVersionPolicy.RequestVersionOrLower;
        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync("/version", TestContext.Current.CancellationToken));
        await host.Sink.ShowsAsync(static line => line.Contains("tls: first record does not look like a TLS handshake", StringComparison.Ordinal));
        await host.Sink.ShowsAsync(line => line.Contains(flag, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Http_ToMixedAddress_IsServedBesideHttps()
    {
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key }, acceptsClearText: true);
        using HttpClient clear = host.NewClient(_pki, version: HttpVersion.Version11, scheme: "http");
        using HttpClient secure = host.NewClient(_pki);
        Assert.Equal("HTTP/1.1 http nobody 0", await clear.GetStringAsync("/", TestContext.Current.CancellationToken));
        Assert.Equal("HTTP/2 https nobody 0", await secure.GetStringAsync("/", TestContext.Current.CancellationToken));
    }

    /// <summary>Nothing, a piece of a record, and a whole hello without an end: all are closed at the limit.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("160301")]
    [InlineData("160301020001000100")]
    public async Task StalledClient_AfterTheLimit_IsClosed(string sentHex)
    {
        var clock = new ManualTimerClock();
        clock.SetUtcNow(DateTimeOffset.UtcNow);
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key }, clock: clock);
        using Socket socket = await ConnectAsync(host);
        await socket.SendAsync(Convert.FromHexString(sentHex), TestContext.Current.CancellationToken);
        await Wait.UntilAsync(() => clock.Due == TimeSpan.FromSeconds(10));
        clock.Fire();
        Assert.Equal(0, await ReceiveToEndAsync(socket));
        await host.Sink.ShowsAsync(static line => line.Contains("tls: handshake timeout", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("TLS1.3", "", SslProtocols.Tls12)]
    [InlineData("", "TLS1.2", SslProtocols.Tls13)]
    public async Task Versions_OutsideTheFlags_AreRefused(string min, string max, SslProtocols offered)
    {
        Assert.SkipUnless(SystemCryptography.Current.UsesOpenSsl, "needs OpenSSL");
        TestPair server = _pki.Issue();
        await using TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = server.Cert, KeyFile = server.Key, MinVersion = min, MaxVersion = max });
        using HttpClient client = host.NewClient(_pki, protocols: offered);
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => client.GetStringAsync("/", TestContext.Current.CancellationToken));
        await host.Sink.ShowsAsync(static line => line.Contains("unsupported versions", StringComparison.Ordinal));
    }

    public void Dispose() => _pki.Dispose();

    private static async Task<Socket> ConnectAsync(TlsServer host)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, host.Port, TestContext.Current.CancellationToken);
        return socket;
    }

    /// <summary>How many bytes came before the end.</summary>
    private static async Task<int> ReceiveToEndAsync(Socket socket)
    {
        byte[] buffer = new byte[4096];
        int total = 0;
        try
        {
            while (await socket.ReceiveAsync(buffer, TestContext.Current.CancellationToken) is var count and > 0)
                total += count;
        }
        catch (SocketException)
        {
            // A reset is an end, too.
        }
        return total;
    }
}

/// <summary>Both engines, both versions of TLS, both of HTTP.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CombinatorialEnginesAttribute : Xunit.v3.DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(System.Reflection.MethodInfo testMethod, Xunit.Sdk.DisposalTracker disposalTracker)
    {
        List<ITheoryDataRow> rows = [];
        foreach (TlsEngine engine in Enum.GetValues<TlsEngine>())
        {
            foreach (SslProtocols protocol in new[] { SslProtocols.Tls12, SslProtocols.Tls13 })
            {
                rows.Add(new TheoryDataRow(engine, protocol, 1));
                rows.Add(new TheoryDataRow(engine, protocol, 2));
            }
        }
        return new(rows);
    }

    public override bool SupportsDiscoveryEnumeration() => true;
}
