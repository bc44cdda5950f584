using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using Etcd.Api.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>Large bodies and answers over HTTP, on a member that has memory for one at a time.</summary>
public sealed class LargeTransferTests
{
    private const string FormType = "application/x-www-form-urlencoded";

    // Valid as base64, and to the v2 API a form with an unknown name.
    private static readonly string s_large = $$"""{"key":"{{new string('A', 200_000)}}"}""";

    [Theory]
    [InlineData("/v3/kv/range", false)]
    [InlineData("/v3/kv/range", true)]
    [InlineData("/v3/lease/keepalive", true)]
    [InlineData("/v2/keys/queue", false)]
    [InlineData("/v2/keys/queue", true)]
    public async Task Body_WhenTheLineIsFull_IsRefusedUnlessItIsSmall(string path, bool isChunked)
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { MaxWaitingJsonRequests = 0 });
        using HttpResponseMessage large = await PostAsync(server, path, s_large, isChunked), small = await PostAsync(server, path, """{"key":"AAAA"}""", isChunked);
        Assert.Contains(EtcdError.TooManyLargeRequests.Message, await large.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.True(small.IsSuccessStatusCode);
    }

    [Theory]
    [InlineData("/v3/kv/put")]
    [InlineData("/v2/keys/queue")]
    public async Task SmallBodies_MoreThanFit_AreAllAnswered(string path)
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { MaxLargeJsonBytes = 1, MaxWaitingJsonRequests = 0 });
        string body = $$"""{"key":"{{new string('A', 40_000)}}"}""";
        HttpResponseMessage[] answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => PostAsync(server, path, body, isChunked: i % 2 == 0))).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.All(answers, static answer => Assert.True(answer.IsSuccessStatusCode));
    }

    // In one test, because each takes ten seconds.
    [Fact]
    public async Task Clients_ThatStall_AreCutOffWhenOthersWait()
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { MaxLargeJsonBytes = 1, MaxUnsentBytes = 1 });
        await Task.WhenAll(
            StallSendingAsync(server, "/v3/kv/range"),
            StallSendingAsync(server, "/v2/keys/queue"),
            StallReadingAsync(server),
            StallReadingASocketAsync(),
            StallReadingAfterALargeRequestAsync()).WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Theory]
    [InlineData("/v3/election/campaign")]
    [InlineData("/v3/lock/lock")]
    public async Task LargeCall_ThatWaitsForAnotherClient_LetsLargeRequestsPass(string path)
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { MaxLargeJsonBytes = 1, MaxWaiterBytes = 1 });
        string call = $$"""{"name":"{{new string('A', 200_000)}}"}""";
        var all = new RangeRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0") };
        using HttpResponseMessage owner = await PostAsync(server, path, call, isChunked: false);
        var leave = new DeleteRangeRequest { Key = (await server.Client.CallAsync<RangeResponse>(RangePath, all)).Kvs.Single().Key };
        Task<HttpResponseMessage> waiting = PostAsync(server, path, call, isChunked: false);
        while (!waiting.IsCompleted && (await server.Client.CallAsync<RangeResponse>(RangePath, all)).Count < 2)
            await Task.Delay(10);

        using HttpResponseMessage other = await PostAsync(server, "/v3/kv/range", s_large, isChunked: false).WaitAsync(TimeSpan.FromSeconds(30));
        using HttpResponseMessage oneTooMany = await PostAsync(server, path, call, isChunked: false);
        await server.Client.CallAsync<DeleteRangeResponse>(DeletePath, leave);
        using HttpResponseMessage next = await waiting;

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.TooManyRequests, HttpStatusCode.OK), (other.StatusCode, oneTooMany.StatusCode, next.StatusCode));
    }

    private static async Task StallSendingAsync(ApiServer server, string path)
    {
        using var stalled = new TcpClient();
        await stalled.ConnectAsync((IPEndPoint)server.Host.EndPoints.First());
        using var answer = new StreamReader(stalled.GetStream());
        await stalled.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"POST {path} HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Type: {FormType}\r\nContent-Length: {s_large.Length}\r\n\r\n"));
        Assert.Equal("HTTP/1.1 100 Continue", await answer.ReadLineAsync()); // It has its turn.
        await stalled.GetStream().WriteAsync(Encoding.ASCII.GetBytes(s_large[..^10]));

        using HttpResponseMessage next = await PostAsync(server, path, s_large, isChunked: true);
        Assert.True(next.IsSuccessStatusCode);
        if (path.StartsWith("/v3/", StringComparison.Ordinal))
            Assert.Equal(("", "HTTP/1.1 429 Too Many Requests"), (await answer.ReadLineAsync(), await answer.ReadLineAsync()));
    }

    private static async Task StallReadingAsync(ApiServer server)
    {
        await server.PutMuchAsync();
        using HttpResponseMessage stalled = await PostAsync(server, "/v3/kv/range", """{"key":"AA==","range_end":"AA=="}""", isChunked: false);

        Assert.Single((await server.Client.CallAsync<RangeResponse>(RangePath, Get("k0"))).Kvs);
        await Assert.ThrowsAsync<HttpRequestException>(stalled.Content.ReadAsByteArrayAsync);
    }

    private static async Task StallReadingASocketAsync()
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { MaxUnsentBytes = 1 });
        await server.PutMuchAsync();
        using var stalled = new ClientWebSocket();
        await stalled.ConnectAsync(new Uri($"ws://{server.Http.BaseAddress!.Authority}/v3/kv/range"), CancellationToken.None);
        await stalled.SendAsync("""{"key":"AA==","range_end":"AA=="}"""u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        await using Stream answer = WebSocketStream.CreateReadableMessageStream(stalled);
        await answer.ReadExactlyAsync(new byte[1]);

        Assert.Single((await server.Client.CallAsync<RangeResponse>(RangePath, Get("k0"))).Kvs);
        await Assert.ThrowsAsync<WebSocketException>(() => answer.CopyToAsync(Stream.Null));
    }

    private static async Task StallReadingAfterALargeRequestAsync()
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { MaxLargeJsonBytes = 1 });
        await server.PutMuchAsync();
        using HttpResponseMessage stalled = await PostAsync(server, "/v3/kv/range", s_large[..^1] + ""","range_end":"AA=="}""", isChunked: false);

        using HttpResponseMessage next = await PostAsync(server, "/v3/kv/range", s_large, isChunked: false);
        Assert.True(next.IsSuccessStatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(stalled.Content.ReadAsByteArrayAsync);
    }

    private static async Task<HttpResponseMessage> PostAsync(ApiServer server, string path, string body, bool isChunked)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(body, Encoding.ASCII, FormType), Headers = { TransferEncodingChunked = isChunked } };
        return await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
