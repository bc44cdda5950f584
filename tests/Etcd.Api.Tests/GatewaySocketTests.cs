using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests;

/// <summary>The JSON gateway over WebSockets. What a real etcd says to the same messages is compared in tests/Interop.</summary>
public sealed class GatewaySocketTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    [Fact]
    public async Task Watch_OverASocket_HearsOfChangesUntilItIsClosed()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using ClientWebSocket socket = await ConnectAsync(server, "v3/watch");
        await SendAsync(socket, """{"create_request":{"key":"YQ=="}}""");
        Assert.Contains("\"created\":true", await ReceiveAsync(socket), StringComparison.Ordinal);
        for (int i = 0; i < 3; i++)
        {
            using var content = new StringContent($$"""{"key":"YQ==","value":"{{new string('A', 40_000)}}"}""");
            using HttpResponseMessage put = await server.Http.PostAsync("/v3/kv/put", content);
            Assert.True(put.IsSuccessStatusCode);
            string heard = await ReceiveAsync(socket);
            Assert.StartsWith("""{"result":{""", heard, StringComparison.Ordinal);
            Assert.Contains($"\"mod_revision\":\"{i + 2}\"", heard, StringComparison.Ordinal);
        }
        await SendAsync(socket, """{"progress_request":{}}""");
        Assert.Contains("\"watch_id\":\"-1\"", await ReceiveAsync(socket), StringComparison.Ordinal);
        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None).WaitAsync(s_patience);
        Assert.Equal(WebSocketState.Closed, socket.State);
    }

    [Fact]
    public async Task Close_WhileTheServerSends_IsAnswered()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using ClientWebSocket socket = await ConnectAsync(server, "v3/watch");
        await SendAsync(socket, """{"create_request":{"key":"aw==","range_end":"bA=="}}""");
        await ReceiveAsync(socket);
        await server.PutMuchAsync();

        await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        await Task.Delay(100); // Reading at once could let the send end first.
        while (socket.State != WebSocketState.Closed)
            await ReceiveAsync(socket);
        Assert.Equal(WebSocketCloseStatus.NormalClosure, socket.CloseStatus);
    }

    [Fact]
    public async Task LargeAnswer_OverASocket_IsOneMessage()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        for (int i = 0; i < 10; i++)
            Assert.True((await server.Client.StatusAsync(Requests.PutPath, Requests.Put($"k{i}", new string('v', 50_000)))).IsOk);
        using ClientWebSocket socket = await ConnectAsync(server, "v3/kv/range");
        await SendAsync(socket, """{"key":"aw==","range_end":"bA=="}""");
        Assert.Equal(10, JsonNode.Parse(await ReceiveAsync(socket))!["kvs"]!.AsArray().Count);
    }

    [Fact]
    public async Task SingleCall_OverASocket_IsAnsweredAndTheSocketClosed()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using ClientWebSocket socket = await ConnectAsync(server, "v3/kv/range");
        await SendAsync(socket, """{"key":"YQ=="}""");
        Assert.Contains("\"revision\":\"1\"", await ReceiveAsync(socket), StringComparison.Ordinal);
        Assert.Equal("", await ReceiveAsync(socket));
        Assert.Equal(WebSocketCloseStatus.NormalClosure, socket.CloseStatus);
    }

    [Fact]
    public async Task Token_InTheProtocolHeader_NamesTheUser()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using ClientWebSocket socket = await ConnectAsync(server, "v3/kv/range", options =>
        {
            options.AddSubProtocol("Bearer");
            options.AddSubProtocol("wrong");
        });
        Assert.Equal("Bearer", socket.SubProtocol);
        await SendAsync(socket, """{"key":"YQ=="}""");
        Assert.Contains("\"header\":", await ReceiveAsync(socket), StringComparison.Ordinal); // Nobody asks who is there.
    }

    [Fact]
    public async Task Origin_ThatIsNotAllowed_IsRefused()
    {
        await using ApiServer server = await ApiServer.StartAsync(new ApiOptions { CorsOrigins = ["https://good.example"] });
        using (await ConnectAsync(server, "v3/watch", static options => options.SetRequestHeader("Origin", "https://good.example")))
        {
        }
        WebSocketException refused = await Assert.ThrowsAsync<WebSocketException>(
            () => ConnectAsync(server, "v3/watch", static options => options.SetRequestHeader("Origin", "https://bad.example")));
        Assert.Contains("403", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_EndsTheWatch()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using ClientWebSocket socket = await ConnectAsync(server, "v3/watch");
        await SendAsync(socket, """{"create_request":{"key":"YQ=="}}""");
        Assert.Contains("\"created\":true", await ReceiveAsync(socket), StringComparison.Ordinal);
        await server.Api.EndWaitingRequestsAsync();
        Assert.Contains("etcdserver: server stopped", await ReceiveAsync(socket), StringComparison.Ordinal);
        Assert.Equal("", await ReceiveAsync(socket));
    }

    private static async Task<ClientWebSocket> ConnectAsync(ApiServer server, string path, Action<ClientWebSocketOptions>? configure = null)
    {
        var socket = new ClientWebSocket();
        configure?.Invoke(socket.Options);
        await socket.ConnectAsync(new Uri($"ws://{server.Http.BaseAddress!.Authority}/{path}"), CancellationToken.None).WaitAsync(s_patience);
        return socket;
    }

    private static Task SendAsync(ClientWebSocket socket, string message) =>
        socket.SendAsync(Encoding.UTF8.GetBytes(message), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);

    /// <returns>The next message; empty at the end.</returns>
    private static async Task<string> ReceiveAsync(ClientWebSocket socket)
    {
        using var message = new MemoryStream();
        byte[] buffer = new byte[4096];
        WebSocketReceiveResult part;
        do
        {
            part = await socket.ReceiveAsync(buffer, CancellationToken.None).WaitAsync(s_patience);
            message.Write(buffer, 0, part.Count);
        }
        while (!part.EndOfMessage);
        return Encoding.UTF8.GetString(message.ToArray());
    }
}
