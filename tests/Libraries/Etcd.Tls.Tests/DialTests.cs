using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography;
using Etcd.Foundation.Logging;
using Etcd.TestKit;
using Etcd.Tls.Tests.Support;
using Etcd.Tls.Tests.Verification;

namespace Etcd.Tls.Tests;

/// <summary>The dialling side of a policy against the listening side of another.</summary>
public sealed class DialTests : IDisposable
{
    private readonly TestPki _pki = new();

    private TlsSettings Peer(TestPair pair) => new() { Side = TlsSide.Peer, CertFile = pair.Cert, KeyFile = pair.Key, ClientCertAuth = true, TrustedCaFile = _pki.CaFile };

    [Fact]
    public async Task Dial_GoodPeer_ShowsItsOwnCertificate()
    {
        await using TlsServer host = await TlsServer.StartAsync(Peer(_pki.Issue()), kind: ListenerKind.Peer);
        Assert.Contains("HTTP/1.1 https CN=me", await AskAsync(host, Peer(_pki.Issue("me"))), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dial_SeparateClientPair_IsShownInstead()
    {
        await using TlsServer host = await TlsServer.StartAsync(Peer(_pki.Issue()), kind: ListenerKind.Peer);
        TestPair own = _pki.Issue("own", [TestPki.ServerAuth]), client = _pki.Issue("second", [TestPki.ClientAuth]);
        Assert.Contains("CN=second", await AskAsync(host, Peer(own) with { ClientCertFile = client.Cert, ClientKeyFile = client.Key }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dial_WrongServers_AreRefusedWithEtcdsTexts()
    {
        using var foreign = new TestPki();
        TlsSettings me = Peer(_pki.Issue("me"));
        TestPair elsewhere = _pki.Issue(hosts: ["10.9.8.7"]);
        await using (TlsServer host = await TlsServer.StartAsync(Peer(elsewhere)))
            Assert.StartsWith("tls: failed to verify certificate: x509: certificate is valid for 10.9.8.7, not 127.0.0.1", await RefusalAsync(host, me), StringComparison.Ordinal);
        TestPair stranger = foreign.Issue();
        await using (TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = stranger.Cert, KeyFile = stranger.Key }))
            Assert.StartsWith("tls: failed to verify certificate: x509: certificate signed by unknown authority", await RefusalAsync(host, me), StringComparison.Ordinal);
        TestPair named = _pki.Issue("named");
        await using (TlsServer host = await TlsServer.StartAsync(new TlsSettings { CertFile = named.Cert, KeyFile = named.Key }))
        {
            Assert.StartsWith("client certificate authentication failed", await RefusalAsync(host, me with { AllowedCommonNames = ["other"] }), StringComparison.Ordinal);
            // The name of an SRV record counts instead of the host.
            Assert.Contains("https", await AskAsync(host, me with { ServerName = "localhost" }), StringComparison.Ordinal);
            Assert.Contains("not cluster.example", await RefusalAsync(host, me with { ServerName = "cluster.example" }), StringComparison.Ordinal);
        }
    }

    /// <summary>OpenSSL's security level would refuse to show them; Go shows them.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)] // Signed with SHA-1, and trusted as it is.
    public async Task Dial_WeakCertificate_IsShownAndJudgedByTheServer(bool isShort)
    {
        Assert.SkipUnless(SystemCryptography.Current.UsesOpenSsl, "needs OpenSSL");
        using var maker = new CertificateMaker();
        X509Certificate2 root = maker.Root("root of weak ones");
        Traits traits = new() { Subject = "weak" };
        X509Certificate2 own = maker.Make(isShort ? traits with { Key = CertificateMaker.ShortKey } : traits with { Hash = HashAlgorithmName.SHA1 }, root);
        string trusted = _pki.Write("trusted.pem", $"{_pki.CaPem}{(isShort ? root : own).ExportCertificatePem()}\n"), cert = _pki.Write("weak.pem", own.ExportCertificatePem());
        string key = _pki.Write("weak-key.pem", maker.KeyPem(isShort ? CertificateMaker.ShortKey : CertificateMaker.LeafKey));
        await using TlsServer host = await TlsServer.StartAsync(Peer(_pki.Issue()) with { TrustedCaFile = trusted }, kind: ListenerKind.Peer);
        Assert.Contains("CN=weak", await AskAsync(host, Peer(new TestPair(cert, key, "")) with { TrustedCaFile = trusted }), StringComparison.Ordinal);
    }

    /// <summary>Auto TLS: both sides made their pair themselves, nothing is verified.</summary>
    [Fact]
    public async Task Dial_SelfSigned_IsNotVerified()
    {
        (string cert, string key) = SelfSignedFiles.Prepare(Path.Combine(_pki.Folder, "fixtures", "peer"), ["127.0.0.1"], 1, Logger.None, TimeProvider.System);
        var auto = new TlsSettings { Side = TlsSide.Peer, CertFile = cert, KeyFile = key, IsSelfSigned = true };
        await using TlsServer host = await TlsServer.StartAsync(auto, kind: ListenerKind.Peer);
        Assert.Contains("https nobody", await AskAsync(host, auto), StringComparison.Ordinal);
    }

    [Fact]
    public async Task ClientOptions_Kept_ServeAnHttpHandler()
    {
        await using TlsServer host = await TlsServer.StartAsync(Peer(_pki.Issue()), kind: ListenerKind.Peer);
        using TlsPolicy policy = TlsPolicy.Load(Peer(_pki.Issue("me")), Logger.None, TimeProvider.System);
        using var client = new HttpClient(new SocketsHttpHandler { SslOptions = policy.ClientOptions(), UseProxy = false });
        Assert.Contains("CN=me", await client.GetStringAsync($"https://127.0.0.1:{host.Port}/", TestContext.Current.CancellationToken), StringComparison.Ordinal);
        using TlsPolicy srv = TlsPolicy.Load(Peer(_pki.Issue("me")) with { ServerName = "cluster.example" }, Logger.None, TimeProvider.System);
        using var other = new HttpClient(new SocketsHttpHandler { SslOptions = srv.ClientOptions(), UseProxy = false });
        HttpRequestException refused = await Assert.ThrowsAsync<HttpRequestException>(
            () => other.GetStringAsync($"https://127.0.0.1:{host.Port}/", TestContext.Current.CancellationToken));
        Assert.StartsWith(
            "tls: failed to verify certificate: x509: certificate is valid for localhost, not cluster.example", refused.GetBaseException().Message, StringComparison.Ordinal);
    }

    public void Dispose() => _pki.Dispose();

    private static async Task<string> RefusalAsync(TlsServer host, TlsSettings settings) =>
        (await Assert.ThrowsAsync<AuthenticationException>(() => AskAsync(host, settings))).Message;

    private static async Task<string> AskAsync(TlsServer host, TlsSettings settings)
    {
        using TlsPolicy policy = TlsPolicy.Load(settings, Logger.None, TimeProvider.System);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, host.Port, TestContext.Current.CancellationToken);
        await using SslStream stream = await policy.DialAsync(
            new NetworkStream(socket, ownsSocket: true), "127.0.0.1", [SslApplicationProtocol.Http11], TestContext.Current.CancellationToken);
        await stream.WriteAsync("GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"u8.ToArray(), TestContext.Current.CancellationToken);
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
    }
}
