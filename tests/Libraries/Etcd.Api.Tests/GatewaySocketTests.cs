using System.Buffers.Binary;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using Etcd.Api.Tests.Support;

namespace Etcd.Api.Tests;

/// <summary>The JSON gateway over WebSockets. What a real etcd says to the same messages is compared in the suite Interop.</summary>
public sealed class GatewaySocketTests
{
    private const byte WholeText = 0x81, Masked = 0x80;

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

    [Theory]
    [InlineData("watch", """{"create_request":{"key":"aw==","range_end":"bA==","start_revision":1}}""", 3_000)]
    [InlineData("watch", """{"create_request":{"key":"aw==","range_end":"bA==","start_revision":1}}""", 200_000)]
    [InlineData("kv/range", """{"key":"aw==","range_end":"bA=="}""", 3_000)]
    [InlineData("kv/range", """{"key":"aw==","range_end":"bA=="}""", 200_000)]
    [InlineData("kv/txn", """{"success":[{"request_range":{"key":"azA="}},{"request_range":{"key":"azE="}}]}""", 200_000)]
    [InlineData("kv/deleterange", """{"key":"aw==","range_end":"bA==","prev_kv":true}""", 200_000)]
    public async Task Response_OfAnySize_IsOneFrame(string path, string request, int valueBytes)
    {
        await using ApiServer server = await ApiServer.StartAsync();
        for (int i = 0; i < 2; i++)
            Assert.True((await server.Client.StatusAsync(Requests.PutPath, Requests.Put($"k{i}", new string('v', valueBytes)))).IsOk);
        await using Stream socket = await ConnectRawAsync(server, path, request);

        for (int values = 0; values < 2;)
        {
            (int kind, long length) = await ReadHeadAsync(socket);
            Assert.Equal(WholeText, kind);
            string json = await ReadPayloadAsync(socket, length);
            Assert.EndsWith("}", json, StringComparison.Ordinal);
            Assert.NotNull(JsonNode.Parse(json));
            values += json.AsSpan().Count("\"value\"");
        }
    }

    [Fact]
    public async Task Ping_InTheMiddleOfAFrame_IsAnsweredAfterIt()
    {
        const int Ping = 0x89, Pong = 0x8a;
        await using ApiServer server = await ApiServer.StartAsync();
        await server.PutMuchAsync();
        await using Stream socket = await ConnectRawAsync(server, "kv/range", """{"key":"AA==","range_end":"AA=="}""");
        (_, long length) = await ReadHeadAsync(socket);

        await socket.WriteAsync(new byte[] { Ping, Masked, 0, 0, 0, 0 });

        Assert.NotNull(JsonNode.Parse(await ReadPayloadAsync(socket, length)));
        Assert.Equal((Pong, 0), await ReadHeadAsync(socket));
    }

    [Fact]
    public async Task Rejection_BeforeTheCall_IsOneFrame()
    {
        await using ApiServer server = await ApiServer.StartAsync();
        using ClientWebSocket socket = await ConnectAsync(server, "v3/nothing");
        Assert.Equal("Not Found", (string?)JsonNode.Parse(await ReceiveAsync(socket))!["message"]);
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

    /// <summary>Opens a WebSocket whose frames the test reads itself, and sends a short request.</summary>
    private static async Task<Stream> ConnectRawAsync(ApiServer server, string path, string request)
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(server.Http.BaseAddress!.Host, server.Http.BaseAddress.Port);
        var socket = new NetworkStream(client, ownsSocket: true);
        await socket.WriteAsync(Encoding.ASCII.GetBytes(
            $"GET /v3/{path} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + $"Sec-WebSocket-Key: {Convert.ToBase64String(new byte[16])}\r\n\r\n"));
        for (string head = ""; !head.EndsWith("\r\n\r\n", StringComparison.Ordinal);)
            head += await ReadPayloadAsync(socket, 1);
        await socket.WriteAsync((byte[])[WholeText, (byte)(Masked | request.Length), 0, 0, 0, 0, .. Encoding.ASCII.GetBytes(request)]);
        return socket;
    }

    private static async Task<(int Kind, long Length)> ReadHeadAsync(Stream socket)
    {
        byte[] head = new byte[2], length = new byte[8];
        await socket.ReadExactlyAsync(head).AsTask().WaitAsync(s_patience);
        if (head[1] < 126)
            return (head[0], head[1]);
        await socket.ReadExactlyAsync(length.AsMemory(head[1] == 126 ? 6 : 0));
        return (head[0], BinaryPrimitives.ReadInt64BigEndian(length));
    }

    private static async Task<string> ReadPayloadAsync(Stream socket, long length)
    {
        byte[] payload = new byte[length];
        await socket.ReadExactlyAsync(payload).AsTask().WaitAsync(s_patience);
        return Encoding.UTF8.GetString(payload);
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
