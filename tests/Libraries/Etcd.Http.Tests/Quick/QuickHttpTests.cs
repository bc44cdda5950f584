using System.Net;
using System.Net.Sockets;
using System.Text;
using Etcd.Http.Tests.Support;

namespace Etcd.Http.Tests.Quick;

/// <summary>Connections on which quick and other requests take turns.</summary>
public sealed class QuickHttpTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData("1.1", "/quick", "/quick/later?a=b", "/quick", "/other", "/other")] // From there on the connection is Kestrel's.
    [InlineData("2.0", "/quick", "/other", "/quick/later?a=b", "/other", "/quick", "/quick/later")]
    public async Task Requests_QuickAndOthers_AreAllAnswered(string version, params string[] targets)
    {
        await using TestHost server = await StartAsync();
        HttpMethod method = version == "2.0" ? HttpMethod.Get : HttpMethod.Put; // This client sends a body over HTTP/2 later than its headers.
        foreach (string target in targets)
        {
            using HttpRequestMessage request = Request(method, target, version);
            if (method == HttpMethod.Put)
                request.Content = new FormUrlEncodedContent([new("a", "1")]);
            using HttpResponseMessage response = await server.Client.SendAsync(request);
            string body = await response.Content.ReadAsStringAsync();
            Assert.NotNull(response.Headers.Date);
            if (target == "/other")
            {
                Assert.Equal("http /other", body);
                continue;
            }
            Assert.Equal(HttpStatusCode.Created, response.StatusCode);
            Assert.Equal(method == HttpMethod.Put ? $"PUT {target} True a=1" : $"GET {target} False ", body);
            Assert.Equal(body.Length, response.Content.Headers.ContentLength);
            Assert.Equal("Yes", Assert.Single(response.Headers.GetValues("X-Fixed")));
            Assert.Equal("18446744073709551615", Assert.Single(response.Headers.GetValues("X-Number")));
        }
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task Handler_ThatBreaks_LeavesTheServerServing(string version)
    {
        await using TestHost server = await StartAsync();
        using HttpRequestMessage broken = Request(HttpMethod.Get, "/quick/broken", version), whole = Request(HttpMethod.Get, "/quick", version);
        if (version == "2.0")
            await Assert.ThrowsAsync<HttpRequestException>(() => server.Client.SendAsync(broken));
        else
            Assert.Equal(HttpStatusCode.InternalServerError, (await server.Client.SendAsync(broken)).StatusCode);
        Assert.Equal(HttpStatusCode.Created, (await server.Client.SendAsync(whole)).StatusCode);
    }

    [Fact]
    public async Task Http1_RequestsInARowAndInPieces_AreAnsweredInTheirOrder()
    {
        await using TestHost server = await StartAsync();
        using Socket socket = await ConnectAsync(server);
        const string Row = "GET /quick/later HTTP/1.1\r\nHost: h\r\n\r\nPUT /quick/2 HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n\r\nbodyGET /quick/3 HTTP/1.1\r\nHost: h\r\n\r\n";
        for (int i = 0; i < Row.Length; i += 25)
            await socket.SendAsync(Encoding.ASCII.GetBytes(Row.Substring(i, Math.Min(25, Row.Length - i))));
        await socket.SendAsync("GET /other HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"u8.ToArray());
        string answers = await ReadToEndAsync(socket);
        int[] places = [.. new[] { "GET /quick/later ", "PUT /quick/2 False body", "GET /quick/3 ", "http /other" }.Select(text => answers.IndexOf(text, StringComparison.Ordinal))];
        Assert.Equal(places.Order(), places);
        Assert.True(places[0] > 0, answers);
    }

    [Fact]
    public async Task Http1_RequestThatNeverEnds_EndsTheConnection()
    {
        await using TestHost server = await StartAsync(new HttpLimits { HeaderTimeout = TimeSpan.FromSeconds(1) });
        using Socket socket = await ConnectAsync(server);
        await socket.SendAsync("GET /quick HTTP/1.1\r\nHost: h\r\n\r\nGET /quick HTTP/1.1\r\nHo"u8.ToArray());
        string answers = await ReadToEndAsync(socket);
        Assert.StartsWith("HTTP/1.1 201 Created\r\n", answers);
        Assert.Contains("HTTP/1.1 408 Request Timeout\r\n", answers);
    }

    [Fact]
    public async Task Stop_IdleConnection_IsClosed()
    {
        TestHost server = await StartAsync();
        using Socket socket = await ConnectAsync(server);
        await socket.SendAsync("GET /quick HTTP/1.1\r\nHost: h\r\n\r\n"u8.ToArray());
        byte[] first = new byte[16];
        await socket.ReceiveAsync(first);
        using var never = new CancellationTokenSource();
        await server.Host.StopAsync(never.Token).WaitAsync(s_patience);
        Assert.EndsWith("GET /quick False ", await ReadToEndAsync(socket));
        await server.DisposeAsync();
    }

    private static Task<TestHost> StartAsync(HttpLimits? limits = null) => TestHost.StartAsync(limits: limits, quick: new EchoHandler());

    private static HttpRequestMessage Request(HttpMethod method, string target, string version) =>
        new(method, target) { Version = new Version(version), VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    private static async Task<Socket> ConnectAsync(TestHost server)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(server.EndPoint);
        return socket;
    }

    private static async Task<string> ReadToEndAsync(Socket socket)
    {
        using var reader = new StreamReader(new NetworkStream(socket), Encoding.ASCII);
        return await reader.ReadToEndAsync().WaitAsync(s_patience);
    }
}
