using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Http.Blocks;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Etcd.TestKit;

namespace Etcd.Http.Tests.Http2.Support;

/// <summary>A connection in memory, with a client that writes its frames by hand.</summary>
internal sealed class TestConnection : IRequestRouter, IAsyncDisposable
{
    private readonly Pipe _toServer = new();
    private readonly Pipe _toClient;
    private readonly Func<Http2Stream, Task> _application;
    private readonly CancellationTokenSource _closing = new();

    /// <param name="application">Runs on the connection's thread until it first waits.</param>
    /// <param name="unreadBytes">What the network takes before it makes the server wait.</param>
    public TestConnection(Func<Http2Stream, Task> application, HttpLimits? limits = null, int unreadBytes = 1024 * 1024, TimeProvider? clock = null)
    {
        _application = application;
        _toClient = new Pipe(new PipeOptions(pauseWriterThreshold: unreadBytes, resumeWriterThreshold: unreadBytes / 2));
        var memory = new ConnectionMemory(limits?.Memory, Abort);
        Running = RunAsync(new Http2Connection(new Ends(_toServer.Reader, _toClient.Writer), socket: null, memory, Abort, this, limits ?? new HttpLimits(), clock ?? TimeProvider.System, new ConnectionLog(new Logger(Log, LogLevel.Debug, TimeProvider.System), new IPEndPoint(IPAddress.Loopback, 7))));
    }

    /// <summary>What the server logs of this connection.</summary>
    public LogLines Log { get; } = new();

    /// <summary>Ends with the connection.</summary>
    public Task Running { get; }

    /// <summary>Opens a connection whose settings are exchanged.</summary>
    public static async Task<TestConnection> OpenAsync(Func<Http2Stream, Task> application, HttpLimits? limits = null, byte[]? settings = null, int unreadBytes = 1024 * 1024, TimeProvider? clock = null)
    {
        var connection = new TestConnection(application, limits, unreadBytes, clock);
        await connection.SendAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray());
        await connection.SendAsync(FrameType.Settings, FrameFlags.None, 0, settings ?? []);
        Assert.Equal(FrameFlags.None, (await connection.ReceiveAsync(FrameType.Settings)).Flags);
        Assert.Equal(FrameFlags.Ack, (await connection.ReceiveAsync(FrameType.Settings)).Flags);
        return connection;
    }

    RequestRoute IRequestRouter.Find(RequestHead head) => new Route(_application);

    public async Task SendAsync(byte[] bytes) => await _toServer.Writer.WriteAsync(bytes);

    public Task SendAsync(FrameType type, FrameFlags flags, int stream, byte[] payload) => SendAsync(Frame(type, flags, stream, payload));

    public Task SendNumberAsync(FrameType type, int stream, int number)
    {
        byte[] payload = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        return SendAsync(type, FrameFlags.None, stream, payload);
    }

    /// <summary>Opens a request; with a body, it and the headers arrive together.</summary>
    public Task RequestAsync(int stream, byte[]? body = null) => SendAsync(
    [
        .. Frame(FrameType.Headers, FrameFlags.EndHeaders | (body is null ? FrameFlags.EndStream : FrameFlags.None), stream, Get),
        .. body is null ? [] : Frame(FrameType.Data, FrameFlags.EndStream, stream, body),
    ]);

    /// <summary>The next frame; null at the end.</summary>
    public async Task<Frame?> ReceiveAsync()
    {
        ReadResult read = await _toClient.Reader.ReadAtLeastAsync(FrameHeader.Size);
        if (read.Buffer.Length < FrameHeader.Size)
            return null;
        FrameHeader header = FrameHeader.Read(read.Buffer.Slice(0, FrameHeader.Size).ToArray());
        _toClient.Reader.AdvanceTo(read.Buffer.GetPosition(FrameHeader.Size));
        if (header.PayloadBytes == 0)
            return new Frame(header.Type, header.Flags, header.StreamId, []); // The pipe would wait for a byte more.
        read = await _toClient.Reader.ReadAtLeastAsync(header.PayloadBytes);
        byte[] payload = read.Buffer.Slice(0, header.PayloadBytes).ToArray();
        _toClient.Reader.AdvanceTo(read.Buffer.GetPosition(header.PayloadBytes));
        return new Frame(header.Type, header.Flags, header.StreamId, payload);
    }

    public async Task<Frame> ReceiveAsync(FrameType type)
    {
        while (await ReceiveAsync().WaitAsync(Wait.Limit) is { } frame)
        {
            if (frame.Type == type)
                return frame;
        }
        throw new InvalidOperationException($"the connection ended before a {type} frame came");
    }

    /// <summary>Data of the stream until its end.</summary>
    public async Task<byte[]> ReceiveBodyAsync(int stream)
    {
        var body = new MemoryStream();
        while (await ReceiveAsync().WaitAsync(Wait.Limit) is { } frame)
        {
            if (frame.Stream != stream)
                continue;
            if (frame.Type == FrameType.Data)
                body.Write(frame.Payload);
            if ((frame.Flags & FrameFlags.EndStream) != FrameFlags.None)
                break;
        }
        return body.ToArray();
    }

    /// <summary>Returns when everything sent so far has been looked at.</summary>
    public async Task PingAsync()
    {
        await SendAsync(FrameType.Ping, FrameFlags.None, 0, new byte[8]);
        await ReceiveAsync(FrameType.Ping);
    }

    /// <summary>Closes the client's half.</summary>
    public async Task FinishSendingAsync() => await _toServer.Writer.CompleteAsync();

    /// <summary>Asks the server to close.</summary>
    public Task CloseAsync() => _closing.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await _toServer.Writer.CompleteAsync();
        await _toClient.Reader.CompleteAsync();
        await Running;
        _closing.Dispose();
    }

    /// <summary>GET / without authority: three entries of the static table.</summary>
    public static byte[] Get => [0x82, 0x84, 0x86];

    public static byte[] Frame(FrameType type, FrameFlags flags, int stream, byte[] payload)
    {
        byte[] frame = new byte[FrameHeader.Size + payload.Length];
        new FrameHeader(payload.Length, type, flags, stream).Write(frame);
        payload.CopyTo(frame, FrameHeader.Size);
        return frame;
    }

    /// <summary>A field that does not enter the table.</summary>
    public static byte[] Literal(string name, string value) => [0, (byte)name.Length, .. Encoding.Latin1.GetBytes(name), (byte)value.Length, .. Encoding.Latin1.GetBytes(value)];

    /// <summary>As a socket would: both halves end, whoever waits for them.</summary>
    private void Abort()
    {
        _toClient.Writer.CancelPendingFlush();
        _toServer.Writer.Complete(new IOException("cut off"));
    }

    private async Task RunAsync(Http2Connection connection)
    {
        try
        {
            await connection.RunAsync(_closing.Token);
        }
        finally
        {
            await _toClient.Writer.CompleteAsync();
            await _toServer.Reader.CompleteAsync();
        }
    }

    private sealed class Route(Func<Http2Stream, Task> application) : RequestRoute
    {
        public override void Start(Http2Stream stream) => _ = application(stream);
    }

    private sealed class Ends(PipeReader input, PipeWriter output) : IDuplexPipe
    {
        public PipeReader Input => input;

        public PipeWriter Output => output;
    }
}

internal sealed record Frame(FrameType Type, FrameFlags Flags, int Stream, byte[] Payload)
{
    /// <summary>Of RST_STREAM, or the second word of GOAWAY.</summary>
    public ErrorCode Code => (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(Payload.AsSpan(Type == FrameType.GoAway ? 4 : 0));
}
