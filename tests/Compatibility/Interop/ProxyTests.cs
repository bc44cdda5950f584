using System.Net;
using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop;

/// <summary>The v2 proxy in front of real members: ours in front of Debian's and Debian's in front of ours.</summary>
public sealed class ProxyTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task OurProxy_InFrontOfDebiansCluster_PassesKeysAndWatches()
    {
        string debian = EtcdProgram.Debian();
        using var cluster = new ProcessCluster([debian, debian, debian], "--enable-v2");
        using EtcdProcess proxy = StartProxy(EtcdProgram.Ours, "on", PeerUrls(cluster));
        using HttpClient client = NewClient($"http://{proxy.Endpoint}");

        string created = await PutAsync(client, "/v2/keys/foo", "bar");
        Assert.StartsWith("{\"action\":\"set\",\"node\":{\"key\":\"/foo\",\"value\":\"bar\"", created, StringComparison.Ordinal);
        using HttpResponseMessage watch = await client.GetAsync("/v2/keys/foo?wait=true&stream=true", HttpCompletionOption.ResponseHeadersRead, Cancellation);
        using var events = new StreamReader(await watch.Content.ReadAsStreamAsync(Cancellation));
        foreach (string value in new[] { "1", "2" })
        {
            await PutAsync(client, "/v2/keys/foo", value);
            string? line = await events.ReadLineAsync(Cancellation).AsTask().WaitAsync(Wait.Limit, Cancellation);
            Assert.Equal(value, (string?)JsonNode.Parse(line!)!["node"]!["value"]);
        }

        // A member that dies is passed over; when none is left, the caller is told.
        cluster.Members[0].Kill();
        for (int i = 0; i < 6; i++)
            Assert.Contains("\"2\"", await client.GetStringAsync("/v2/keys/foo", Cancellation), StringComparison.Ordinal);
        cluster.Members[1].Kill();
        cluster.Members[2].Kill();
        using HttpResponseMessage none = await client.GetAsync("/v2/keys/foo", Cancellation);
        Assert.Equal(HttpStatusCode.BadGateway, none.StatusCode);
        Assert.Contains("httpproxy: unable to get response from", await none.Content.ReadAsStringAsync(Cancellation), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Origin", "https://admin.example", HttpStatusCode.OK)]
    [InlineData("Origin", "https://news.example", HttpStatusCode.Forbidden)]
    [InlineData("Host", "news.example", HttpStatusCode.MisdirectedRequest)]
    public async Task OurProxy_JudgesWebPages_ByItsOwnFlag(string header, string value, HttpStatusCode status)
    {
        using var cluster = new ProcessCluster([EtcdProgram.Ours]);
        using EtcdProcess proxy = StartProxy(EtcdProgram.Ours, "on", PeerUrls(cluster), "--cors=https://admin.example");
        using HttpClient client = NewClient($"http://{proxy.Endpoint}");
        await WaitForAsync(client, "/v2/keys/");
        client.DefaultRequestHeaders.Add("Accept-Language", "en");
        client.DefaultRequestHeaders.Add(header, value);
        using HttpResponseMessage response = await client.GetAsync("/v2/keys/", Cancellation);
        Assert.Equal(status, response.StatusCode);
    }

    /// <summary>The documents' set-up: a server certificate for clients, a peer certificate towards the members, which demand one.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Proxy_WithTlsOnBothSides_EndsItsClientsTls(bool isOurs)
    {
        string debian = EtcdProgram.Debian();
        // Debian's shows --cert-file to the members; ours knows that a server's certificate is of no use there.
        TestPair server = _pki.Issue("server", isOurs ? [TestPki.ServerAuth] : [TestPki.ServerAuth, TestPki.ClientAuth]), peer = _pki.Issue("member");
        string[] tls =
        [
            "--cert-file", server.Cert, "--key-file", server.Key, "--client-cert-auth", "--trusted-ca-file", _pki.CaFile,
            "--peer-cert-file", peer.Cert, "--peer-key-file", peer.Key, "--peer-client-cert-auth", "--peer-trusted-ca-file", _pki.CaFile,
        ];
        int peerPort = Ports.Next(), clientPort = Ports.Next(), proxyPort = Ports.Next();
        string member = isOurs ? debian : EtcdProgram.Ours, peerUrl = $"https://127.0.0.1:{peerPort}";
        using var first = new EtcdProcess(
            member, _folder.Combine("member"), "m1",
            [
                .. tls, "--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl, "--initial-cluster", $"m1={peerUrl}",
                "--listen-client-urls", $"https://127.0.0.1:{clientPort}", "--advertise-client-urls", $"https://127.0.0.1:{clientPort}", .. member == debian ? new[] { "--enable-v2" } : [],
            ]);
        first.Launch();
        using HttpClient direct = NewClient($"https://127.0.0.1:{clientPort}", _pki.Issue("client", [TestPki.ClientAuth]));
        await WaitForAsync(direct, "/health");

        using var proxy = new EtcdProcess(
            isOurs ? EtcdProgram.Ours : debian, _folder.Combine("proxy"), "p1",
            [.. tls, "--proxy", "on", "--initial-cluster", $"m1={peerUrl}", "--listen-client-urls", $"https://127.0.0.1:{proxyPort}"]);
        proxy.Launch();
        using HttpClient client = NewClient($"https://127.0.0.1:{proxyPort}", _pki.Issue("client", [TestPki.ClientAuth]));
        Assert.Contains("etcdserver", await WaitForAsync(client, "/version"), StringComparison.Ordinal);
        using HttpClient stranger = NewClient($"https://127.0.0.1:{proxyPort}");
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => stranger.GetAsync("/version", Cancellation));
    }

    [Fact]
    public async Task DebiansProxy_InFrontOfOurs_FindsThemAndPasses()
    {
        string debian = EtcdProgram.Debian();
        using var cluster = new ProcessCluster([EtcdProgram.Ours, EtcdProgram.Ours, EtcdProgram.Ours]);
        using EtcdProcess theirs = StartProxy(debian, "on", PeerUrls(cluster));
        using EtcdProcess ours = StartProxy(EtcdProgram.Ours, "readonly", PeerUrls(cluster));
        foreach (EtcdProcess proxy in new[] { theirs, ours })
        {
            using HttpClient client = NewClient($"http://{proxy.Endpoint}");
            Assert.Contains("\"etcdcluster\"", await client.GetStringAsync("/version", Cancellation), StringComparison.Ordinal);
            string configuration = await client.GetStringAsync("/v2/config/local/proxy", Cancellation);
            Assert.All(cluster.Members, member => Assert.Contains(member.Endpoint, configuration, StringComparison.Ordinal));
        }
        using HttpClient writer = NewClient($"http://{theirs.Endpoint}"), reader = NewClient($"http://{ours.Endpoint}");
        Assert.StartsWith("{\"action\":\"set\",\"node\":{\"key\":\"/a\",\"value\":\"1\"", await PutAsync(writer, "/v2/keys/a", "1"), StringComparison.Ordinal);
        Assert.Contains("\"value\":\"1\"", await reader.GetStringAsync("/v2/keys/a?quorum=true", Cancellation), StringComparison.Ordinal);
        using HttpResponseMessage refused = await reader.PutAsync("/v2/keys/a", content: null, Cancellation);
        Assert.Equal((HttpStatusCode.NotImplemented, 0L), (refused.StatusCode, refused.Content.Headers.ContentLength));
    }

    public void Dispose()
    {
        _pki.Dispose();
        _folder.Dispose();
    }

    private EtcdProcess StartProxy(string program, string mode, string initialCluster, params string[] flags)
    {
        var proxy = new EtcdProcess(
            program, _folder.Combine(Guid.NewGuid().ToString("N")), "p", ["--proxy", mode, "--initial-cluster", initialCluster, .. flags]);
        proxy.Start();
        return proxy;
    }

    private static string PeerUrls(ProcessCluster cluster) =>
        cluster.Members[0].Flags[cluster.Members[0].Flags.ToList().LastIndexOf("--initial-cluster") + 1];

    private static async Task<string> PutAsync(HttpClient client, string path, string value)
    {
        using HttpResponseMessage answer = await client.PutAsync(path, new FormUrlEncodedContent([new("value", value)]), Cancellation);
        return await answer.Content.ReadAsStringAsync(Cancellation);
    }

    /// <summary>Asks until the server is up and answers well.</summary>
    private static async Task<string> WaitForAsync(HttpClient client, string path)
    {
        return await Wait.WhileThrowsAsync(() => client.GetStringAsync(path, Cancellation), static (HttpRequestException _) => true);
    }

    private HttpClient NewClient(string url, TestPair? pair = null)
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        if (pair is not null)
            handler.SslOptions.ClientCertificates = [pair.Load()];
        return new HttpClient(handler) { BaseAddress = new Uri(url), Timeout = TimeSpan.FromSeconds(20) };
    }
}
