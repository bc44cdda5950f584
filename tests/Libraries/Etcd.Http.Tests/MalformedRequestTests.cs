using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Etcd.Foundation.Logging;
using Etcd.Http.Tests.Quick;
using Etcd.Http.Tests.Support;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http.Tests;

/// <summary>Requests with an odd host, path or framing: what the handler sees of them.</summary>
public sealed partial class MalformedRequestTests
{
    private const string Chunked = "POST /quick HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n";
    private const string Last = "GET /last HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    private readonly ConcurrentQueue<string> _seen = new();
    private readonly LogLines _log = new();

    /// <param name="seen">Null if no handler may get it.</param>
    [Theory]
    [InlineData("/a", "", " /a ")]
    [InlineData("/a", "host=h", "h /a ")]
    [InlineData("/a", ":authority=h:1 host=other", "h:1 /a ")]
    [InlineData("/a", "host=h:1 host=other", null)]
    [InlineData("/a", ":authority=h\r\nx:y", null)]
    [InlineData("quick", ":authority=h", null)]
    [InlineData("*", ":authority=h", null)]
    [InlineData("?/quick", ":authority=h", null)]
    [InlineData("%2Fquick", ":authority=h", null)]
    [InlineData("http://h/quick", ":authority=h", null)]
    [InlineData("/a HTTP/1.1", ":authority=h", null)]
    [InlineData("/a?\r\nx:y", ":authority=h", null)]
    public async Task Http2_HostAndPath_ReachAHandlerOnlyIfUnambiguous(string path, string fields, string? seen)
    {
        await using TestHost server = await StartAsync(isQuick: true);
        using RawHttp2 client = await RawHttp2.ConnectAsync(server.EndPoint);
        await client.SendAsync(RawHttp2.Headers, flags: 5, 1, RawHttp2.Hpack(
        [
            (":method", "GET"), (":scheme", "http"), (":path", path),
            .. fields.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static field => (field.Split('=')[0], field.Split('=')[1])),
        ]));
        (byte Type, byte Flags, int Stream, byte[] Payload) frame;
        do
            frame = (await client.ReceiveAsync().WaitAsync(s_patience))!.Value;
        while (frame.Stream != 1);

        const byte Ok = 0x88, BadRequest = 0x8c;
        Assert.Equal(seen is null ? BadRequest : Ok, frame.Type == RawHttp2.ResetStream ? BadRequest : frame.Payload[0]);
        Assert.Equal(seen, _seen.SingleOrDefault());
        Assert.Empty(_log.All);
    }

    /// <summary>With and without the quick path. <c>{long}</c> stands for a megabyte.</summary>
    [Theory]
    [InlineData("GET /quick HTTP/1.1\r\n\r\n", "400")]
    [InlineData("GET /quick HTTP/1.1\r\nAccept: */*\r\n\r\n", "400")]
    [InlineData("GET /quick HTTP/1.1\r\nHost: :1\r\n\r\n", "400")]
    [InlineData("GET quick HTTP/1.1\r\nHost: h\r\n\r\n" + Last, "405")]
    [InlineData("GET v2/keys HTTP/1.1\r\nHost: h\r\n\r\n" + Last, "400")]
    [InlineData("GET /quick HTTP/1.1\nHost: h\nConnection: close\n\n", "200", "h /quick ")]
    [InlineData("GET /quick HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\n", "200", "h /quick ")]
    [InlineData("PUT /quick HTTP/1.1\r\nHost: h\nContent-Length: 2\r\n\r\nab" + Last, "200 200", "h /quick ab", "h /last ")]
    [InlineData(Chunked + "2;a=b\r\nab\r\n0;c\r\n\r\n" + Last, "200 200", "h /quick ab", "h /last ")]
    [InlineData(Chunked + "2;a={long}\r\nab\r\n0\r\n\r\n" + Last, "200 200", "h /quick ab", "h /last ")]
    [InlineData(Chunked + "2;\nxx\r\nab\r\n0\r\n\r\n" + Last, "400")]
    [InlineData(Chunked + "2;\rxx\r\nab\r\n0\r\n\r\n" + Last, "400")]
    [InlineData(Chunked + "2;a=\"\n\"\r\nab\r\n0\r\n\r\n" + Last, "400")]
    [InlineData(Chunked + "2\r\nab\r\n0;\n\r\n\r\n" + Last, "400")]
    [InlineData(Chunked + "2\nab\r\n0\r\n\r\n" + Last, "400")]
    [InlineData(Chunked + "2\r\nab\n0\r\n\r\n" + Last, "400")]
    public async Task Http1_Request_EndsAtTheSameByteOnBothPaths(string bytes, string statuses, params string[] seen)
    {
        foreach (bool isQuick in (bool[])[false, true])
        {
            _seen.Clear();
            await using TestHost server = await StartAsync(isQuick);
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(server.EndPoint);
            await using var stream = new NetworkStream(socket);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(bytes.Replace("{long}", new string('x', 1 << 20), StringComparison.Ordinal)));
            using var reader = new StreamReader(stream, Encoding.ASCII);
            string responses = await reader.ReadToEndAsync().WaitAsync(s_patience);
            Assert.Equal(statuses, string.Join(' ', Status().Matches(responses).Select(static match => match.Value)));
            Assert.Equal(seen, _seen);
        }
        Assert.Empty(_log.All);
    }

    [Fact]
    public async Task Http1_ChunkExtensionWithoutEnd_EndsTheConnection()
    {
        await using TestHost server = await StartAsync(isQuick: true);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server.EndPoint);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(Chunked + "2;"));
        byte[] megabyte = Encoding.ASCII.GetBytes(new string('x', 1 << 20));
        await Assert.ThrowsAsync<IOException>(async () =>
        {
            for (int i = 0; i < 100; i++)
                await stream.WriteAsync(megabyte).AsTask().WaitAsync(s_patience);
        });
        Assert.Empty(_seen);
    }

    private Task<TestHost> StartAsync(bool isQuick) => TestHost.StartAsync(
        RecordAsync, quick: isQuick ? new EchoHandler() : null, log: new Logger(_log, LogLevel.Warn, TimeProvider.System));

    private async Task RecordAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body);
        _seen.Enqueue($"{context.Request.Headers.Host} {context.Request.Path} {await body.ReadToEndAsync()}");
    }

    [GeneratedRegex(@"(?<=HTTP/1\.1 )\d{3}")]
    private static partial Regex Status();
}
