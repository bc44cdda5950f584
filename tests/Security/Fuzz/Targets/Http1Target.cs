using System.Net.Sockets;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.TestKit;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Fuzz.Targets;

/// <summary>One HTTP/1.1 connection to two listeners: on one the short way answers what it can, on the other everything is Kestrel's. A client must
/// not be able to tell them apart, or a request could be smuggled past one of them.</summary>
internal sealed class Http1Target : FuzzTarget
{
    private const string LastBody = "GET /last False ";

    // An answer that is late on one side only is waited for longer, before it counts as missing.
    private static readonly TimeSpan[] s_patience = [TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5)];

    private static ReadOnlySpan<byte> Last => "GET /last HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"u8;

    private readonly TempDirectory _folder = new();
    private readonly UnixDomainSocketEndPoint _short, _long;
    private readonly GrpcHost _host;

    public Http1Target()
    {
        (_short, _long) = (new UnixDomainSocketEndPoint(_folder.Combine("short")), new UnixDomainSocketEndPoint(_folder.Combine("long")));
        var table = new ServerMethodTable([]);
        _host = new GrpcHost(table, new OpenGate(), new GrpcServerMetrics(new MetricRegistry(), table, withHandlingTime: false), new GrpcServerOptions(), Logger.None);
        var role = new ListenerRole(ServesGrpc: false, EchoAsync);
        _host.Listen(_short, role with { Quick = new Echo() });
        _host.Listen(_long, role);
        _host.StartAsync(CancellationToken.None).GetAwaiter().GetResult();
    }

    public override IReadOnlyList<byte[]> Samples { get; } =
    [
        "GET /v2/keys/a?b=c HTTP/1.1\r\nHost: h\r\nAccept: */*\r\n\r\nPUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\nx=1"u8.ToArray(),
        "POST /a HTTP/1.1\r\nHost: h\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: 25\r\n\r\nGET /b HTTP/1.1\r\nHost: h\r\n"u8.ToArray(),
        "PUT /a HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nx=1\r\n0\r\n\r\nDELETE /c HTTP/1.1\r\nHost: h\r\nConnection: keep-alive\r\n\r\n"u8.ToArray(),
    ];

    /// <summary>Accepted: a request after the input was still understood.</summary>
    public override bool Accepts(byte[] input)
    {
        string one = "", other = "";
        foreach (TimeSpan patience in Samples.Contains(input) ? s_patience[^1..] : s_patience)
        {
            (one, other) = (Ask(_short, input, patience), Ask(_long, input, patience));
            if (one == other)
                return one.EndsWith(LastBody, StringComparison.Ordinal);
        }
        throw new InvalidOperationException($"the short way answers\n{one}\nand Kestrel\n{other}");
    }

    public override void Dispose()
    {
        using var atOnce = new CancellationTokenSource();
        atOnce.Cancel();
        _host.StopAsync(CallStatus.Canceled, atOnce.Token).GetAwaiter().GetResult();
        _host.DisposeAsync().AsTask().GetAwaiter().GetResult();
        _folder.Dispose();
    }

    /// <returns>Status and body of all answers.</returns>
    private static string Ask(UnixDomainSocketEndPoint address, byte[] input, TimeSpan patience)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(address);
        var answers = new StringBuilder();
        byte[] buffer = new byte[16 * 1024];
        try
        {
            socket.Send([.. input, .. Last]);
            while (socket.Poll(patience, SelectMode.SelectRead) && socket.Receive(buffer) is > 0 and int count)
                answers.Append(Encoding.Latin1.GetString(buffer, 0, count));
        }
        catch (SocketException end) when (end.SocketErrorCode is SocketError.ConnectionReset or SocketError.Shutdown)
        {
            // Closed before it had read all.
        }
        return WithoutHeaders(answers.ToString());
    }

    /// <summary>Keeps the status lines and what follows the headers, which come in different orders.</summary>
    private static string WithoutHeaders(string answers)
    {
        var kept = new StringBuilder();
        string[] parts = answers.Split("HTTP/1.1 ");
        foreach (string part in parts.Skip(1))
        {
            int head = part.IndexOf("\r\n\r\n", StringComparison.Ordinal);
            kept.Append(part.AsSpan(0, Math.Min(3, part.Length))).Append(' ').Append(head < 0 ? "" : part[(head + 4)..]).Append('\n');
        }
        return kept.ToString().TrimEnd('\n');
    }

    private static async Task EchoAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body, Encoding.Latin1);
        string target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        bool hasForm = FormType.Matches(Encoding.Latin1.GetBytes(context.Request.ContentType ?? ""));
        byte[] seen = Seen(context.Request.Method, target, hasForm, await body.ReadToEndAsync());
        context.Response.ContentLength = seen.Length;
        await context.Response.Body.WriteAsync(seen);
    }

    // Without the words that separate answers.
    private static byte[] Seen(string method, string target, bool hasForm, string body) =>
        Encoding.Latin1.GetBytes($"{method} {target} {hasForm} {body}".Replace("HTTP/1.1 ", "", StringComparison.Ordinal));

    private sealed class Echo : IQuickHandler
    {
        private static readonly QuickHead s_head = new(200, []);

        public bool TryAnswer(in QuickRequest request, QuickReply reply, out ValueTask answering)
        {
            answering = default;
            reply.Begin(s_head);
            System.Buffers.BuffersExtensions.Write(reply, Seen(request.Method, request.Target, request.HasForm, Encoding.Latin1.GetString(request.Body)));
            return true;
        }
    }
}
