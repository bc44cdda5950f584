using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.TestKit;
using Microsoft.AspNetCore.Http;

namespace Fuzz.Targets;

/// <summary>Connections to a whole listener: HTTP/1.1 or HTTP/2, requests or gRPC calls. Each must end, and the server's log must have no error.</summary>
/// <remarks>Over a unix socket: TCP would run out of ports.</remarks>
internal sealed class HttpTarget : FuzzTarget, ILogSink
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    // For an answer to what may not ask for one: Kestrel drops a request whose sender has closed its half.
    private static readonly TimeSpan s_glance = TimeSpan.FromMilliseconds(2);

    private readonly TempDirectory _folder = new();
    // With gRPC and without it: then HTTP/2 brings ordinary requests, too.
    private readonly UnixDomainSocketEndPoint[] _addresses;
    private readonly GrpcHost _host;
    private readonly byte[] _answer = new byte[16 * 1024];
    private volatile string? _error;

    public HttpTarget()
    {
        _addresses = [new UnixDomainSocketEndPoint(_folder.Combine("socket")), new UnixDomainSocketEndPoint(_folder.Combine("socket2"))];
        var table = new ServerMethodTable([new ServerMethod("test.Echo", "Unary", MethodKind.Unary, EchoAsync)]);
        var options = new GrpcServerOptions { HeaderTimeout = TimeSpan.FromSeconds(1) };
        _host = new GrpcHost(table, new OpenGate(), new GrpcServerMetrics(new MetricRegistry(), table, withHandlingTime: false), options, new Logger(this, LogLevel.Error, TimeProvider.System));
        foreach (UnixDomainSocketEndPoint address in _addresses)
            _host.Listen(address, new ListenerRole(ServesGrpc: ReferenceEquals(address, _addresses[0]), static context => context.Response.WriteAsync("http " + context.Request.Path)));
        _host.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    public override IReadOnlyList<byte[]> Samples { get; } =
    [
        "GET /health?x=%20 HTTP/1.1\r\nHost: h\r\nAccept: */*\r\n\r\n"u8.ToArray(),
        "POST /x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n"u8.ToArray(),
        "PUT /x HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\nExpect: 100-continue\r\n\r\nabc"u8.ToArray(),
        Http2(),
        [.. "POST /x HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\nA: "u8, 0xff, .. "\r\n\r\n"u8], // A trailer that is not text.
    ];

    /// <summary>Accepted: an HTTP/1.1 request was served, or HTTP/2's settings came back.</summary>
    public override bool Accepts(byte[] input) => _addresses.Count(address => IsServed(address, input)) == _addresses.Length;

    private bool IsServed(UnixDomainSocketEndPoint address, byte[] input)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = (int)s_patience.TotalMilliseconds };
        socket.Connect(address);
        int first = 0;
        try
        {
            socket.Send(input);
            if (socket.Poll(Samples.Contains(input) ? s_patience : s_glance, SelectMode.SelectRead))
                first = socket.Receive(_answer);
            socket.Shutdown(SocketShutdown.Send);
            while (socket.Receive(_answer, Math.Min(first, 64), 1024, SocketFlags.None) > 0)
            {
            }
        }
        catch (SocketException end) when (end.SocketErrorCode is SocketError.ConnectionReset or SocketError.Shutdown)
        {
            // An end like others: it closed before it had read all.
        }
        if (_error is { } error)
            throw new InvalidOperationException(error);
        return first > 9 && (_answer.AsSpan(0, first).StartsWith("HTTP/1.1 200"u8) || _answer[3] == 4);
    }

    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields) =>
        _error = $"{message} {(fields.Length > 0 ? fields[0].Value : "")}";

    public override void Dispose()
    {
        using var atOnce = new CancellationTokenSource();
        atOnce.Cancel();
        _host.StopAsync(CallStatus.Canceled, atOnce.Token).GetAwaiter().GetResult();
        _host.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _folder.Dispose();
    }

    /// <summary>Preface, settings, a call with one message, a ping.</summary>
    private static byte[] Http2()
    {
        var headers = new List<byte>();
        foreach ((string name, string value) in new[] { (":method", "POST"), (":scheme", "http"), (":path", "/test.Echo/Unary"), (":authority", "h"), ("content-type", "application/grpc"), ("te", "trailers") })
            headers.AddRange([0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)]);
        return
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(4, 0, 0, []), .. Frame(1, 4, 1, [.. headers]), .. Frame(0, 1, 1, [0, 0, 0, 0, 2, 7, 7]), .. Frame(6, 0, 0, new byte[8]),
        ];
    }

    private static byte[] Frame(byte type, byte flags, int stream, byte[] payload)
    {
        byte[] frame = [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, 0, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        return frame;
    }

    private static ValueTask<GrpcStatus> EchoAsync(ServerCall call)
    {
        System.Buffers.BuffersExtensions.Write(call.StartMessage(call.Message.Length), call.Message.Span);
        return ValueTask.FromResult(GrpcStatus.Ok);
    }
}
