using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Etcd.Api.Tests.Support;
using Etcd.Foundation.Memory;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using static Etcd.Api.Tests.Support.Requests;

namespace Etcd.Api.Tests;

/// <summary>Large bodies and answers over HTTP, on a member that has memory for one at a time.</summary>
public sealed class LargeTransferTests
{
    private const string FormType = "application/x-www-form-urlencoded", All = """{"key":"AA==","range_end":"AA=="}""";
    private const int OneRequestBytes = 2_500_000;

    // Valid as base64, and to the v2 API a form with an unknown name.
    private static readonly string s_large = $$"""{"key":"{{new string('A', 200_000)}}"}""";

    [Theory]
    [InlineData("/v3/kv/range", false)]
    [InlineData("/v3/kv/range", true)]
    [InlineData("/v3/lease/keepalive", true)]
    [InlineData("/v2/keys/queue", false)]
    [InlineData("/v2/keys/queue", true)]
    public async Task Body_WhenTheQueueIsFull_IsRefusedUnlessItIsSmall(string path, bool isChunked)
    {
        await using ApiServer server = await ApiServer.WithHeapAsync(Heaps.WithBacklog(600_000));
        await server.Member.Memory.LeaveLargeWorkAsync(0);
        for (int i = 0; i < 4; i++)
            _ = new WorkReservation(server.Member.Memory).GrowAsync(1, isLarge: true, CancellationToken.None).AsTask();
        using HttpResponseMessage large = await PostAsync(server, path, s_large, isChunked), small = await PostAsync(server, path, """{"key":"AAAA"}""", isChunked);
        Assert.Contains(EtcdError.TooManyLargeRequests.Message, await large.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.True(small.IsSuccessStatusCode);
    }

    [Theory]
    [InlineData("/v3/kv/put")]
    [InlineData("/v2/keys/queue")]
    public async Task SmallBodies_MoreThanFit_AreAllAnswered(string path)
    {
        await using ApiServer server = await ApiServer.WithHeapAsync(24 << 20);
        string body = $$"""{"key":"{{new string('A', 40_000)}}"}""";
        HttpResponseMessage[] answers = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => PostAsync(server, path, body, isChunked: i % 2 == 0))).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.All(answers, static answer => Assert.True(answer.IsSuccessStatusCode));
    }

    [Theory]
    [InlineData("/v3/election/campaign")]
    [InlineData("/v3/lock/lock")]
    public async Task LargeCall_ThatWaitsForAnotherClient_LetsLargeRequestsPass(string path)
    {
        await using ApiServer server = await WithMemoryForOneAsync();
        string call = $$"""{"name":"{{new string('A', 200_000)}}"}""";
        var all = new RangeRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0") };
        using HttpResponseMessage owner = await PostAsync(server, path, call, isChunked: false);
        var leave = new DeleteRangeRequest { Key = (await server.Client.CallAsync<RangeResponse>(RangePath, all)).Kvs.Single().Key };
        Task<HttpResponseMessage> waiting = PostAsync(server, path, call, isChunked: false);
        await Wait.UntilAsync(async () => waiting.IsCompleted || (await server.Client.CallAsync<RangeResponse>(RangePath, all)).Count >= 2);

        server.Member.Memory.LeaveSessions(SessionKind.Bulk, 100_000);
        using HttpResponseMessage other = await PostAsync(server, "/v3/kv/range", s_large, isChunked: false).WaitAsync(TimeSpan.FromSeconds(30));
        using HttpResponseMessage oneTooMany = await PostAsync(server, path, call, isChunked: false);
        await server.Client.CallAsync<DeleteRangeResponse>(DeletePath, leave);
        using HttpResponseMessage next = await waiting;

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.TooManyRequests, HttpStatusCode.OK), (other.StatusCode, oneTooMany.StatusCode, next.StatusCode));
    }

    [Theory]
    [InlineData("/v3/election/campaign")]
    [InlineData("/v3/lock/lock")]
    public async Task WaitingCall_ThatTookTheLastMemory_GetsItsTurn(string path)
    {
        const int NameBytes = 150_000;
        await using ApiServer server = await ApiServer.StartAsync();
        string call = $$"""{"name":"{{Convert.ToBase64String(new byte[NameBytes])}}"}""";
        var all = new RangeRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0") };
        using HttpResponseMessage owner = await PostAsync(server, path, call, isChunked: false);
        var leave = new DeleteRangeRequest { Key = (await server.Client.CallAsync<RangeResponse>(RangePath, all)).Kvs.Single().Key };
        server.Member.Memory.LeaveSessions(SessionKind.Bulk, (6 * NameBytes) + (NameBytes / 2));

        Task<HttpResponseMessage> waiting = PostAsync(server, path, call, isChunked: false);
        await Wait.UntilAsync(() => waiting.IsCompleted || server.Member.Kv.Watches.WatcherCount > 0);
        await server.Client.CallAsync<DeleteRangeResponse>(DeletePath, leave);

        using HttpResponseMessage next = await waiting;
        Assert.True(next.IsSuccessStatusCode, await next.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("/v3/election/campaign")]
    [InlineData("/v3/lock/lock")]
    public async Task WaitingCall_WithoutMemoryForALongKeyBeforeIt_SaysSoAndLeavesTheQueue(string path)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.Client.CallAsync<PutResponse>(PutPath, Put("a/" + new string('k', 200_000)));
        server.Member.Memory.LeaveSessions(SessionKind.Bulk, 100_000);

        using HttpResponseMessage rejected = await PostAsync(server, path, """{"name":"YQ=="}""", isChunked: false);

        Assert.Contains("too many watches", await rejected.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.TooManyRequests, rejected.StatusCode);
        Assert.Equal(1, (await server.Client.CallAsync<RangeResponse>(RangePath, GetPrefix("a/"))).Count);
    }

    [Theory]
    [InlineData("/v3/kv/range")]
    [InlineData("/v2/keys/queue")]
    public async Task Client_ThatStallsItsBody_IsCutOffWhenOthersWait(string path)
    {
        await using ApiServer server = await WithMemoryForOneAsync();
        using var stalled = new TcpClient();
        await stalled.ConnectAsync((IPEndPoint)server.Host.EndPoints.First());
        using var answer = new StreamReader(stalled.GetStream());
        await stalled.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"POST {path} HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Type: {FormType}\r\nContent-Length: {s_large.Length}\r\n\r\n"));
        Assert.Equal("HTTP/1.1 100 Continue", await answer.ReadLineAsync()); // It has its turn.
        await stalled.GetStream().WriteAsync(Encoding.ASCII.GetBytes(s_large[..^10]));

        using HttpResponseMessage next = await server.Member.Memory.TickUntilAsync(PostAsync(server, path, s_large, isChunked: false));
        Assert.True(next.IsSuccessStatusCode);
        if (path.StartsWith("/v3/", StringComparison.Ordinal))
            Assert.Equal(("", "HTTP/1.1 429 Too Many Requests"), (await answer.ReadLineAsync(), await answer.ReadLineAsync()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task LargeResponse_WithoutBacklogRoom_ArrivesWholeBesideOneThatIsNotRead(bool isJson)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.PutMuchAsync();
        server.Member.Memory.WithoutBacklogRoom();
        using HttpResponseMessage stalled = await PostAsync(server, "/v3/kv/range", All, isChunked: false);

        using HttpResponseMessage? json = isJson ? await PostAsync(server, "/v3/kv/range", """{"key":"azA="}""", isChunked: false) : null;
        int length = json is null
            ? (await server.Client.CallAsync<RangeResponse>(RangePath, Get("k0"))).Kvs[0].Value.Length
            : JsonDocument.Parse(await json.Content.ReadAsStringAsync()).RootElement.GetProperty("kvs")[0].GetProperty("value").GetBytesFromBase64().Length;
        Assert.Equal(1 << 20, length);
    }

    [Fact]
    public async Task Put_BeyondKestrelsLimit_FollowsMaxRequestBytes()
    {
        const int Limit = 24 << 20;
        await using ApiServer server = await ApiServer.StartAsync(
            new ApiOptions { MaxRequestBytes = Limit }, static member => member with { MaxRequestBytes = Limit });
        // Nearly the limit, with as many escapes as .NET's encoder makes of random bytes.
        string value = string.Concat(Enumerable.Repeat(new string('A', 63) + "\\u002B", (Limit - 1000) / 48));

        using HttpResponseMessage put = await PostAsync(server, "/v3/kv/put", $$"""{"key":"aw==","value":"{{value}}"}""", isChunked: false);

        Assert.Equal(HttpStatusCode.OK, put.StatusCode);
    }

    [Fact]
    public async Task Stream_OverHttp1_TakesMoreThanKestrelsLimit()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        string renewals = string.Concat(Enumerable.Repeat($$"""{"ID":1{{new string(' ', 1 << 20)}}}""", 30));

        using HttpResponseMessage response = await PostAsync(server, "/v3/lease/keepalive", renewals, isChunked: true);

        Assert.Equal(30, (await response.Content.ReadAsStringAsync()).AsSpan().Count("\"result\""));
    }

    [Fact]
    public async Task WebSocket_ThatIsNotRead_IsResetWhenTheBacklogIsHalfFull()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.PutMuchAsync();
        using var stalled = new ClientWebSocket();
        await stalled.ConnectAsync(new Uri($"ws://{server.Http.BaseAddress!.Authority}/v3/kv/range"), CancellationToken.None);
        await stalled.SendAsync("""{"key":"AA==","range_end":"AA=="}"""u8.ToArray(), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        await using Stream answer = WebSocketStream.CreateReadableMessageStream(stalled);
        await answer.ReadExactlyAsync(new byte[1]);

        MemoryAccountant memory = server.Member.Memory;
        memory.WithoutBacklogRoom();
        await Wait.UntilAsync(() =>
        {
            memory.Tick();
            return memory.RejectionsOf(MemoryUse.Backlog) > 0;
        });
        await Assert.ThrowsAsync<WebSocketException>(() => answer.CopyToAsync(Stream.Null));
    }

    [Fact]
    public async Task Client_ThatDoesNotReadAfterALargeRequest_IsCutOffWhenOthersWait()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        await server.PutMuchAsync();
        await server.Member.Memory.LeaveLargeWorkAsync(OneRequestBytes);
        using HttpResponseMessage stalled = await PostAsync(server, "/v3/kv/range", s_large[..^1] + ""","range_end":"AA=="}""", isChunked: false);

        using HttpResponseMessage next = await server.Member.Memory.TickUntilAsync(PostAsync(server, "/v3/kv/range", s_large, isChunked: false));
        Assert.True(next.IsSuccessStatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(stalled.Content.ReadAsByteArrayAsync);
    }

    private static async Task<ApiServer> WithMemoryForOneAsync()
    {
        ApiServer server = await ApiServer.StartAsync();
        await server.Member.Memory.LeaveLargeWorkAsync(OneRequestBytes);
        return server;
    }

    private static async Task<HttpResponseMessage> PostAsync(ApiServer server, string path, string body, bool isChunked)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(body, Encoding.ASCII, FormType), Headers = { TransferEncodingChunked = isChunked } };
        return await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
