using System.Net.Sockets;
using Etcd.Foundation.Memory;
using Etcd.Grpc.Server.Tests.Support;
using Etcd.Protocol.Errors;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcd.Grpc.Server.Tests;

/// <summary>Clients that open connections and calls and then let the server wait (CVE-2026-73500 and its kin).</summary>
public sealed class StallTests
{
    private const int Stalled = 2000;

    private static ServerMethod[] Methods =>
    [
        new("test.Echo", "Unary", MethodKind.Unary, TestServer.EchoAsync),
        new("test.Echo", "Stream", MethodKind.BidiStreaming, TestServer.EchoStreamAsync),
    ];

    [Fact, SystemTest]
    public async Task ManyStalledConnections_HealthyClient_IsServed()
    {
        await using TestServer server = await TestServer.StartAsync(Methods, new GrpcServerOptions { HeaderTimeout = TimeSpan.FromSeconds(2) });
        List<Socket> stalled = [];
        try
        {
            for (int i = 0; i < Stalled; i++)
                stalled.Add(await StallAsync(server, Beginnings[i % Beginnings.Length]));
            for (int i = 0; i < 200; i++)
                Assert.Equal(StatusCode.Ok, (await Reply.PostAsync(server.Client, "/test.Echo/Unary", Reply.Frame(1))).Code);
            // Those that never finished a request's headers are thrown out; what HTTP/2 answered before is of no interest.
            foreach (Socket socket in stalled.Where(static (_, i) => i % Beginnings.Length < MustBeClosed))
                await ReadToEndAsync(socket);
            Assert.Equal(StatusCode.Ok, (await Reply.PostAsync(server.Client, "/test.Echo/Unary", Reply.Frame(1))).Code);
        }
        finally
        {
            stalled.ForEach(static socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task Headers_LargerThanAllowed_EndTheConnectionAndNothingElse()
    {
        await using TestServer server = await TestServer.StartAsync(Methods);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/test.Echo/Unary") { Version = new Version(2, 0), VersionPolicy = HttpVersionPolicy.RequestVersionExact };
        request.Headers.Add("token", new string('x', 100_000));
        request.Content = new ByteArrayContent(Reply.Frame(1));
        request.Content.Headers.ContentType = new("application/grpc");
        using var other = new HttpClient { BaseAddress = server.Client.BaseAddress };
        try
        {
            using HttpResponseMessage response = await other.SendAsync(request);
            Assert.False(response.IsSuccessStatusCode);
        }
        catch (HttpRequestException)
        {
            // Or the stream is reset, which is as good.
        }
        Assert.Equal(StatusCode.Ok, (await Reply.PostAsync(server.Client, "/test.Echo/Unary", Reply.Frame(1))).Code);
    }

    [Fact]
    public async Task Client_WithTooManyUnreadAnswers_IsRefusedAndOthersAreNot()
    {
        await using TestServer server = await TestServer.StartAsync(Methods, new GrpcServerOptions { Memory = new MemoryAccountant().WithoutBacklogRoom() });
        using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);
        const byte InitialWindowSize = 4;
        await client.SendAsync(RawHttp2.Settings, flags: 0, 0, [0, InitialWindowSize, 0, 0, 0, 0]);
        for (int stream = 1; stream <= 9; stream += 2)
        {
            await client.OpenCallAsync(stream, "/test.Echo/Stream");
            await client.SendAsync(RawHttp2.Data, flags: 0, stream, Reply.Frame(1));
            await client.ReceiveUntilAsync(RawHttp2.Headers);
        }
        Assert.Equal(Reply.Frame(1), (await Reply.PostAsync(server.Client, "/test.Echo/Stream", Reply.Frame(1))).Body);
        await client.OpenCallAsync(11, "/test.Echo/Stream");
        byte[]? reset = await client.ReceiveUntilAsync(RawHttp2.ResetStream);
        const byte RefusedStream = 7;
        Assert.Equal([0, 0, 0, RefusedStream], reset!);
    }

    private const int MustBeClosed = 4;

    /// <summary>What a stalling client sends before it falls silent; the first <see cref="MustBeClosed"/> never finish a request's headers.</summary>
    private static byte[][] Beginnings { get; } =
    [
        [],
        "PRI * HTTP"u8.ToArray(),
        "GET /health HT"u8.ToArray(),
        "GET /health HTTP/1.1\r\nHost: h\r\nX-Slow: "u8.ToArray(),
        [.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, 0, 0, 0, 4, 0, 0, 0, 0, 0],
        "POST /x HTTP/1.1\r\nHost: h\r\nContent-Length: 100000\r\n\r\nabc"u8.ToArray(),
    ];

    private static async Task<Socket> StallAsync(TestServer server, byte[] beginning)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server.EndPoint);
        if (beginning.Length > 0)
            await socket.SendAsync(beginning);
        return socket;
    }

    private static async Task ReadToEndAsync(Socket socket)
    {
        byte[] buffer = new byte[4096];
        try
        {
            while (await socket.ReceiveAsync(buffer) > 0)
            {
            }
        }
        catch (SocketException)
        {
            // A reset is an end, too.
        }
    }
}
