using System.Net;
using System.Net.Sockets;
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

    // In one test, because each takes ten seconds.
    [Fact]
    public async Task Clients_ThatStall_AreCutOffWhenOthersWait()
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { MaxLargeJsonBytes = 1, MaxUnsentBytes = 1 });
        await Task.WhenAll(StallSendingAsync(server, "/v3/kv/range"), StallSendingAsync(server, "/v2/keys/queue"), StallReadingAsync(server)).WaitAsync(TimeSpan.FromMinutes(1));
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
        // More than the kernel holds for a client.
        for (int i = 0; i < 20; i++)
            await server.Client.CallAsync<PutResponse>(PutPath, Put($"k{i}", new string('v', 1 << 20)));
        using HttpResponseMessage stalled = await PostAsync(server, "/v3/kv/range", """{"key":"AA==","range_end":"AA=="}""", isChunked: false);

        Assert.Single((await server.Client.CallAsync<RangeResponse>(RangePath, Get("k0"))).Kvs);
        await Assert.ThrowsAsync<HttpRequestException>(stalled.Content.ReadAsByteArrayAsync);
    }

    private static async Task<HttpResponseMessage> PostAsync(ApiServer server, string path, string body, bool isChunked)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = new StringContent(body, Encoding.ASCII, FormType), Headers = { TransferEncodingChunked = isChunked } };
        return await server.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
