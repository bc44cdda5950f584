using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Etcd.Foundation.Logging;
using Etcd.Grpc.Client;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.TestKit;
using Google.Protobuf;

namespace Etcd.Hosting.Tests;

/// <summary>The TLS examples of etcd's documents, on a whole server.</summary>
public sealed class SecureListenerTests : IDisposable
{
    private readonly TestPki _pki = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task HttpsOnly_CurlsChecks_GetTheirAnswers()
    {
        TestPair pair = _pki.Issue();
        await using EtcdServer server = await StartAsync($"--cert-file={pair.Cert}", $"--key-file={pair.Key}");
        foreach (Version version in new[] { HttpVersion.Version11, HttpVersion.Version20 })
        {
            using HttpClient client = NewClient(server, version: version);
            Assert.Contains("\"etcdserver\"", await client.GetStringAsync("/version", Cancellation), StringComparison.Ordinal);
            Assert.Contains("\"health\":\"true\"", await client.GetStringAsync("/health", Cancellation), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task MutualTls_OnlyTheCasClients_ComeIn()
    {
        using var foreign = new TestPki();
        TestPair pair = _pki.Issue();
        await using EtcdServer server = await StartAsync($"--cert-file={pair.Cert}", $"--key-file={pair.Key}", "--client-cert-auth", $"--trusted-ca-file={_pki.CaFile}");
        using HttpClient good = NewClient(server, _pki.Issue("ann", [TestPki.ClientAuth]));
        Assert.Contains("\"etcdserver\"", await good.GetStringAsync("/version", Cancellation), StringComparison.Ordinal);
        foreach (TestPair? bad in new[] { null, foreign.Issue(), _pki.Issue("server", [TestPki.ServerAuth]) })
        {
            using HttpClient client = NewClient(server, bad);
            await Assert.ThrowsAnyAsync<HttpRequestException>(() => client.GetStringAsync("/version", Cancellation));
        }
    }

    [Fact]
    public async Task HttpAndHttps_OnOneAddress_AreBothServed()
    {
        TestPair pair = _pki.Issue();
        await using EtcdServer server = await StartAsync(
            $"--cert-file={pair.Cert}", $"--key-file={pair.Key}", "--listen-client-urls=https://127.0.0.1:0,http://127.0.0.1:0");
        Assert.Single(server.ClientEndPoints);
        foreach (string scheme in new[] { "http", "https" })
        {
            using HttpClient client = NewClient(server, version: HttpVersion.Version11, scheme: scheme);
            Assert.Contains("\"etcdserver\"", await client.GetStringAsync("/version", Cancellation), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task AutoTls_MakesItsPairOnceAndServesWithIt()
    {
        string data = Path.Combine(_pki.Folder, "auto");
        string cert = Path.Combine(data, "fixtures", "client", "cert.pem");
        await using (EtcdServer server = await StartAsync("--auto-tls", $"--data-dir={data}"))
        {
            using var client = new HttpClient(new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = static (_, _, _, _) => true }, UseProxy = false });
            Assert.Contains("\"etcdserver\"", await client.GetStringAsync($"https://{server.ClientEndPoints[0]}/version", Cancellation), StringComparison.Ordinal);
        }
        string first = await File.ReadAllTextAsync(cert, Cancellation);
        await using (await StartAsync("--auto-tls", $"--data-dir={data}"))
            Assert.Equal(first, await File.ReadAllTextAsync(cert, Cancellation));
    }

    [Fact]
    public async Task CertificateNearItsEnd_ReadyzSaysWhatToDo()
    {
        TestPair pair = _pki.Issue(ends: TimeSpan.FromDays(10));
        await using EtcdServer server = await StartAsync($"--cert-file={pair.Cert}", $"--key-file={pair.Key}");
        using HttpClient client = NewClient(server);
        string verbose = await client.GetStringAsync("/readyz?verbose", Cancellation);
        Assert.Contains("[!]own certificate \"CN=server\" (--cert-file) expires on", verbose, StringComparison.Ordinal);
        Assert.Equal("ok\n", await client.GetStringAsync("/readyz", Cancellation));
    }

    [Theory]
    [InlineData("--listen-client-urls=https://127.0.0.1:0", "TLS key/cert (--cert-file, --key-file) must be provided for client url https://127.0.0.1:0 with HTTPS scheme")]
    [InlineData("--listen-peer-urls=https://127.0.0.1:0", "cannot listen on TLS for 127.0.0.1:0: KeyFile and CertFile are not presented")]
    public async Task Https_WithoutCertificate_RefusesToStart(string flag, string text)
    {
        BootException refusal = await Assert.ThrowsAsync<BootException>(() => StartAsync("--listen-client-urls=http://127.0.0.1:0", flag));
        Assert.Equal(text, refusal.Message);
        Assert.Contains("auto-tls", refusal.Fix, StringComparison.Ordinal);
        Assert.Equal(1, refusal.ExitCode);
    }

    /// <summary>docs/formats/peer.md#common-name-as-user: with --client-cert-auth the common name is the user; a CA alone only opens the
    /// door.</summary>
    [Theory, SystemTest]
    [InlineData(true)]
    [InlineData(false)]
    public async Task CommonName_WithAuthOn_IsTheUserOnlyWithClientCertAuth(bool namesUsers)
    {
        string etcdctl = RealTool.Require("etcdctl", "etcd-client");
        TestPair pair = _pki.Issue(), root = _pki.Issue("root", [TestPki.ClientAuth]);
        await using EtcdServer server = await StartAsync(
            $"--cert-file={pair.Cert}", $"--key-file={pair.Key}", $"--trusted-ca-file={_pki.CaFile}", $"--client-cert-auth={(namesUsers ? "true" : "false")}", "--bcrypt-cost=4");
        Assert.Equal("OK\n", Run("put", "a", "b").Succeeded().Output);
        Run("user", "add", "root:secret").Succeeded();
        Run("user", "grant-role", "root", "root").Succeeded();
        Run("auth", "enable").Succeeded();
        ToolResult read = Run("get", "a");
        if (namesUsers)
            Assert.Equal("a\nb\n", read.Succeeded().Output);
        else
            Assert.Contains("user name is empty", read.Error, StringComparison.Ordinal);
        // A token comes first, also for somebody whose certificate says root.
        Assert.Contains("authentication failed, invalid user ID or password", Run("--user", "root:wrong", "get", "a").Error, StringComparison.Ordinal);

        ToolResult Run(params string[] arguments) => RealTool.Run(
            etcdctl, ["--endpoints", $"https://{server.ClientEndPoints[0]}", "--cacert", _pki.CaFile, "--cert", root.Cert, "--key", root.Key, .. arguments],
            environment: new Dictionary<string, string> { ["ETCDCTL_API"] = "3" });
    }

    /// <summary>Our own client says what a Go client says when the server hangs up on it.</summary>
    [Theory, SystemTest]
    [InlineData(SslProtocols.Tls13, "error reading server preface: remote error: tls: certificate required")]
    [InlineData(SslProtocols.Tls12, "transport: authentication handshake failed: remote error: tls: handshake failure")]
    public async Task MutualTls_OurClientWithoutCertificate_HearsWhy(SslProtocols protocols, string text)
    {
        TestPair pair = _pki.Issue();
        await using EtcdServer server = await StartAsync($"--cert-file={pair.Cert}", $"--key-file={pair.Key}", $"--trusted-ca-file={_pki.CaFile}");
        var chain = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        chain.CustomTrustStore.ImportFromPem(_pki.CaPem);
        using var channel = new GrpcChannel(
            new GrpcTarget("127.0.0.1", ((IPEndPoint)server.ClientEndPoints[0]).Port),
            new GrpcChannelOptions { Tls = new SslClientAuthenticationOptions { CertificateChainPolicy = chain, EnabledSslProtocols = protocols } });
        var range = new GrpcMethod<RangeRequest, RangeResponse>("/etcdserverpb.KV/Range", RangeResponse.Parser);
        // The alert races with the client's first request.
        for (int attempt = 0; attempt < 200; attempt++)
        {
            NoConnectionException refused = await Assert.ThrowsAsync<NoConnectionException>(
                () => channel.UnaryAsync(range, new RangeRequest { Key = ByteString.CopyFromUtf8("a") }, new CallOptions(), Cancellation));
            Assert.Contains(text, refused.Message, StringComparison.Ordinal);
        }
    }

    public void Dispose() => _pki.Dispose();

    private Task<EtcdServer> StartAsync(params string[] flags)
    {
        string[] arguments =
        [
            $"--data-dir={Path.Combine(_pki.Folder, "data")}", "--listen-client-urls=https://127.0.0.1:0", "--advertise-client-urls=https://127.0.0.1:1", "--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync", .. flags,
        ];
        ParsedCommandLine parsed = CommandLine.Parse(arguments, new Dictionary<string, string>());
        Assert.Null(parsed.Failure);
        return EtcdServer.StartAsync(parsed.Options, Logger.None, Cancellation);
    }

    private HttpClient NewClient(EtcdServer server, TestPair? certificate = null, Version? version = null, string scheme = "https")
    {
        var chain = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        chain.CustomTrustStore.ImportFromPem(_pki.CaPem);
        var options = new SslClientAuthenticationOptions { CertificateChainPolicy = chain };
        if (certificate is not null)
            options.ClientCertificateContext = certificate.LoadForTls();
        return new HttpClient(new SocketsHttpHandler { SslOptions = options, UseProxy = false })
        {
            BaseAddress = new Uri($"{scheme}://{server.ClientEndPoints[0]}"),
            DefaultRequestVersion = version ?? HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
    }
}
