using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcd.Hosting.Tests;

/// <summary>No way to write a host or a path gets a request past <c>--host-whitelist</c> or the right of its route.</summary>
public sealed class OddRequestTests : IDisposable
{
    private const string Secret = "top-secret";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly TempDirectory _folder = new();
    private readonly LogLines _errors = new();
    private readonly int _grpc = Ports.Next(), _http = Ports.Next(), _peer = Ports.Next();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Whitelist_MissingOrMalformedHost_IsRejected()
    {
        await using EtcdServer server = await StartAsync("--host-whitelist=good.example,xn--bcher-kva.example");
        Assert.StartsWith("HTTP/1.1 200", await Http1Async("GET /version HTTP/1.0\r\nHost: good.example"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 400", await Http1Async("GET /v2/keys/ HTTP/1.1"), StringComparison.Ordinal);
        foreach (string host in (string[])["", "\r\nHost:", "\r\nHost: xn--", "\r\nHost: xn--a.example"])
            Assert.StartsWith("HTTP/1.1 421", await Http1Async("GET /v2/keys/ HTTP/1.0" + host), StringComparison.Ordinal);
        Assert.StartsWith(
            "HTTP/1.1 200", await Http1Async("GET /version HTTP/1.0\r\nHost: xn--bcher-kva.example"), StringComparison.Ordinal);

        Assert.Contains("etcdserver", await Http2Async(_http, "GET", "/version", ("host", "good.example")), StringComparison.Ordinal);
        Assert.Contains("names no host", await Http2Async(_http, "GET", "/v2/keys/"), StringComparison.Ordinal);
        Assert.Contains(
            "\"evil.example\"", await Http2Async(_http, "GET", "/version", (":authority", "evil.example"), ("host", "good.example")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Authentication_OddPaths_ReachNoKey()
    {
        await using EtcdServer server = await StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{_http}") };
        await PostAsync("/v2/keys/queue?value=" + Secret, "");
        await PostAsync("/v3/kv/put", $$"""{"key":"aw==","value":"{{Convert.ToBase64String(Encoding.ASCII.GetBytes(Secret))}}"}""");
        Assert.Contains(Secret, await Http2Async(_http, "GET", "/v2/keys/queue"), StringComparison.Ordinal);
        Assert.Contains(Secret, await RangeAsync("/etcdserverpb.KV/Range"), StringComparison.Ordinal);
        await PostAsync("/v3/auth/user/add", """{"name":"root","password":"pw"}""");
        await PostAsync("/v3/auth/user/grant", """{"user":"root","role":"root"}""");
        await PostAsync("/v3/auth/enable", "{}");

        string[] paths =
        [
            "/v2/keys/queue", "v2/keys/queue", "//v2/keys/queue", "%2Fv2/keys/queue", "/%762/keys/queue", "/health/../v2/keys/queue",
            "/livez/%2e%2e/v2/keys/queue", "/v2/auth/enable/../../keys/queue", "http://h/v2/keys/queue", "h/v2/keys/queue",
        ];
        foreach (string path in paths)
        {
            string response = await Http1Async($"GET {path} HTTP/1.1\r\nHost: h\r\nConnection: close");
            Assert.Matches(@"^HTTP/1\.1 [34]", response);
            Assert.DoesNotContain(Secret, response + await Http2Async(_http, "GET", path), StringComparison.Ordinal);
        }
        Assert.Contains("user name is empty", await RangeAsync("/etcdserverpb.KV/Range"), StringComparison.Ordinal);
        Assert.Contains("malformed method name", await RangeAsync("etcdserverpb.KV/Range"), StringComparison.Ordinal);
        Assert.Contains("malformed method name", await RangeAsync("xetcdserverpb.KV/Range"), StringComparison.Ordinal);
        Assert.Contains("unknown service", await RangeAsync("//etcdserverpb.KV/Range"), StringComparison.Ordinal);

        async Task PostAsync(string path, string json)
        {
            using var content = new StringContent(json);
            using HttpResponseMessage response = await http.PostAsync(path, content);
            response.EnsureSuccessStatusCode();
        }
    }

    [Theory]
    [InlineData("/v2/keys/a")]
    [InlineData("/v3/kv/range")]
    [InlineData("/version")]
    public async Task Chunks_Malformed_EndTheConnectionAndLogNoError(string path)
    {
        await using EtcdServer server = await StartAsync();
        foreach (string size in (string[])["2;\nxx", "2;\rxx", "2\n", "100000002"])
        {
            string responses = await Http1Async(
                $"POST {path} HTTP/1.1\r\nHost: h\r\nContent-Type: application/x-www-form-urlencoded\r\n"
                + $"Transfer-Encoding: chunked\r\n\r\n{size}\r\n{{}}\r\n0\r\n\r\nGET /health HTTP/1.1\r\nHost: h\r\nConnection: close");
            Assert.DoesNotContain("health", responses, StringComparison.Ordinal);
        }
        Assert.True(_errors.All.Count == 0, string.Join('\n', _errors.All));
    }

    [Fact]
    public async Task Grpc_LongContentType_IsNotSentBack()
    {
        await using EtcdServer server = await StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{_grpc}/etcdserverpb.KV/Range")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(RangeOfK) { Headers = { ContentType = new("application/grpc+" + new string('x', 4000)) } },
        };
        using HttpResponseMessage response = await http.SendAsync(request);
        Assert.Equal("application/grpc", response.Content.Headers.ContentType?.MediaType);
    }

    private static byte[] RangeOfK => [0, 0, 0, 0, 3, 0x0a, 1, (byte)'k'];

    private Task<string> RangeAsync(string path) => Http2Async(_grpc, "POST", path, ("content-type", "application/grpc"));

    private async Task<string> Http1Async(string head)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, _http);
        await socket.SendAsync(Encoding.ASCII.GetBytes(head + "\r\n\r\n"));
        using var reader = new StreamReader(new NetworkStream(socket), Encoding.ASCII);
        return await reader.ReadToEndAsync().WaitAsync(s_patience);
    }

    /// <returns>The payloads of all frames of the response.</returns>
    private static async Task<string> Http2Async(int port, string method, string path, params (string, string)[] fields)
    {
        using RawHttp2 client = await RawHttp2.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
        byte[] head = RawHttp2.Hpack([(":method", method), (":scheme", "http"), (":path", path), .. fields]);
        await client.SendAsync(RawHttp2.Headers, flags: 4, 1, head);
        await client.SendAsync(RawHttp2.Data, flags: 1, 1, method == "POST" ? RangeOfK : []);
        var response = new StringBuilder();
        while (await client.ReceiveAsync().WaitAsync(s_patience) is { } frame)
        {
            if (frame.Stream != 1)
                continue;
            response.Append(Encoding.Latin1.GetString(frame.Payload));
            if (frame.Type == RawHttp2.ResetStream || (frame.Flags & 1) != 0)
                break;
        }
        return response.ToString();
    }

    private Task<EtcdServer> StartAsync(params string[] flags)
    {
        string[] arguments =
        [
            $"--data-dir={_folder.Combine("data")}", "--unsafe-no-fsync", "--bcrypt-cost=4",
            $"--listen-client-urls=http://127.0.0.1:{_grpc}", $"--advertise-client-urls=http://127.0.0.1:{_grpc}",
            $"--listen-client-http-urls=http://127.0.0.1:{_http}",
            $"--listen-peer-urls=http://127.0.0.1:{_peer}", $"--initial-advertise-peer-urls=http://127.0.0.1:{_peer}", .. flags,
        ];
        ParsedCommandLine parsed = CommandLine.Parse(arguments, new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Null(parsed.Failure);
        var log = new Logger(_errors, LogLevel.Error, TimeProvider.System);
        return EtcdServer.StartAsync(parsed.Options, log, TestContext.Current.CancellationToken);
    }
}
