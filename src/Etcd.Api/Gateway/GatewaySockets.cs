using System.Buffers;
using System.IO.Pipelines;
using System.Net.WebSockets;
using Etcd.Api.Pipeline;
using Etcd.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebSockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Etcd.Api.Gateway;

/// <summary>The gateway's calls over WebSockets (RFC 6455), for browsers, which cannot post a stream: each message in is one of the request, each
/// message out one line of the answer.</summary>
internal sealed class GatewaySockets
{
    private const int LongLineBytes = 16 * 1024;

    /// <summary>A frame is copied into a buffer of the WebSocket's own, which does not count for the connection.</summary>
    private const int MaxFrameBytes = 4000;

    /// <summary>Its pipes, streams and tasks.</summary>
    private const int SocketBytes = 32 << 10;

    private const string Bearer = "Bearer", TokenCookie = "token";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private readonly Func<HttpContext, HttpRequest, Task> _answer;
    private readonly WebSocketMiddleware _handshake;

    /// <param name="answer">Answers a posted request. It also gets the request that the client has really sent.</param>
    /// <param name="origins">Origins that a browser may come from; empty for all. Headers cannot keep a page from reading a WebSocket.</param>
    public GatewaySockets(Func<HttpContext, HttpRequest, Task> answer, IReadOnlyCollection<string> origins)
    {
        _answer = answer;
        var options = new WebSocketOptions();
        foreach (string origin in origins)
            options.AllowedOrigins.Add(origin);
        _handshake = new WebSocketMiddleware(ServeAsync, Options.Create(options), NullLoggerFactory.Instance);
    }

    /// <summary>Serves a request that may ask for a WebSocket, or may not.</summary>
    public Task HandleAsync(HttpContext context) => _handshake.Invoke(context);

    private async Task ServeAsync(HttpContext context)
    {
        if (!context.WebSockets.IsWebSocketRequest)
        {
            await _answer(context, context.Request);
            return;
        }
        if (HttpCall.Of(context).Memory.TryPark(SocketBytes))
            await ServeSocketAsync(context);
        else
            context.Response.StatusCode = StatusCodes.Status429TooManyRequests;
    }

    private async Task ServeSocketAsync(HttpContext context)
    {
        // Compat: a token may come in this header, because browsers let a page set no other. The answer then has to name the protocol.
        string? protocol = context.WebSockets.WebSocketRequestedProtocols.Contains(Bearer) ? Bearer : null;
        using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync(protocol);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        // Cancelling a send resets the connection, so one that is under way when the client closes gets time to end.
        using var givingUp = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        await using CancellationTokenRegistration countdown = ending.Token.Register(() => givingUp.CancelAfter(s_patience));
        // The connection's own memory, so that it counts.
        var options = new PipeOptions(context.Features.Get<IMemoryPoolFeature>()?.MemoryPool, pauseWriterThreshold: 4096, resumeWriterThreshold: 2048);
        var request = new Pipe(options);
        var response = new Pipe(options);
        Task receiving = ReceiveAsync(socket, request.Writer, ending);
        Task answering = AnswerAsync(context, request.Reader, response.Writer, ending.Token);
        try
        {
            await SendLinesAsync(socket, response.Reader, ending.Token, givingUp.Token);
        }
        catch (Exception gone) when (gone is WebSocketException or OperationCanceledException)
        {
            // The client has left, with or without a closing message.
        }
        await CloseAsync(socket, givingUp.Token);
        // Wait for the client's closing message: if the connection is cut before it, our last message may be lost.
        ending.CancelAfter(s_patience);
        await receiving;
        await answering;
    }

    private static async ValueTask CloseAsync(WebSocket socket, CancellationToken cancellationToken)
    {
        if (socket.State is not (WebSocketState.Open or WebSocketState.CloseReceived))
            return;
        try
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellationToken);
        }
        catch (Exception gone) when (gone is WebSocketException or OperationCanceledException)
        {
            // The client has left.
        }
    }

    private async Task AnswerAsync(HttpContext socket, PipeReader request, PipeWriter response, CancellationToken cancellationToken)
    {
        var posted = new DefaultHttpContext();
        posted.Features.Set<IHttpRequestLifetimeFeature>(new PostedLifetime(socket) { RequestAborted = cancellationToken });
        posted.Features.Set(socket.Features.Get<ClientConnection>());
        posted.Request.Method = HttpMethods.Post;
        posted.Request.Path = socket.Request.Path;
        posted.Request.Body = request.AsStream();
        posted.Response.Body = response.AsStream();
        if (TokenOf(socket.Request) is { } authorization)
            posted.Request.Headers.Authorization = authorization;
        try
        {
            await _answer(posted, socket.Request);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The client has left.
        }
        finally
        {
            await response.CompleteAsync(); // Also after a mistake of ours: the socket must not wait for more.
        }
    }

    private static string? TokenOf(HttpRequest request)
    {
        if (request.Cookies.TryGetValue(TokenCookie, out string? cookie))
            return $"{Bearer} {cookie}";
        string protocols = request.Headers.SecWebSocketProtocol.ToString();
        return protocols.StartsWith(Bearer, StringComparison.Ordinal) ? protocols.Replace(",", "", StringComparison.Ordinal) : request.Headers.Authorization;
    }

    /// <summary>Takes messages until the client closes or <paramref name="ending"/> fires; whichever comes first brings the other.</summary>
    private static async Task ReceiveAsync(WebSocket socket, PipeWriter request, CancellationTokenSource ending)
    {
        try
        {
            while (true)
            {
                // An idle socket holds no block.
                ValueWebSocketReceiveResult part = await socket.ReceiveAsync(Memory<byte>.Empty, ending.Token);
                if (!part.EndOfMessage)
                    part = await socket.ReceiveAsync(request.GetMemory(), ending.Token);
                if (part.MessageType == WebSocketMessageType.Close)
                    break;
                request.Advance(part.Count);
                if (part.EndOfMessage)
                {
                    request.GetSpan(1)[0] = (byte)'\n';
                    request.Advance(1);
                }
                await request.FlushAsync(ending.Token);
            }
        }
        catch (Exception gone) when (gone is WebSocketException or OperationCanceledException)
        {
            // The client sent no closing message, or does not wait for ours.
        }
        await request.CompleteAsync();
        await ending.CancelAsync();
    }

    /// <summary>Sends each line as one message, a long one in parts as they come.</summary>
    private static async Task SendLinesAsync(WebSocket socket, PipeReader response, CancellationToken ending, CancellationToken givingUp)
    {
        while (true)
        {
            ReadResult read = await response.ReadAsync(ending);
            ReadOnlySequence<byte> rest = read.Buffer;
            while (rest.PositionOf((byte)'\n') is { } end)
            {
                await SendAsync(socket, rest.Slice(0, end), endsLine: true, givingUp);
                rest = rest.Slice(rest.GetPosition(1, end));
            }
            // The answer to a single request ends without a line break. Of a line that goes on, one byte stays for the frame that ends it.
            long sentBytes = read.IsCompleted ? rest.Length : rest.Length > LongLineBytes ? rest.Length - 1 : 0;
            await SendAsync(socket, rest.Slice(0, sentBytes), endsLine: read.IsCompleted, givingUp);
            response.AdvanceTo(rest.GetPosition(sentBytes), rest.End);
            if (read.IsCompleted)
                return;
        }
    }

    private static async ValueTask SendAsync(WebSocket socket, ReadOnlySequence<byte> text, bool endsLine, CancellationToken cancellationToken)
    {
        foreach (ReadOnlyMemory<byte> part in text)
        {
            for (int start = 0; start < part.Length; start += MaxFrameBytes)
            {
                ReadOnlyMemory<byte> frame = part[start..Math.Min(start + MaxFrameBytes, part.Length)];
                text = text.Slice(frame.Length);
                await socket.SendAsync(frame, WebSocketMessageType.Text, endOfMessage: endsLine && text.IsEmpty, cancellationToken);
            }
        }
    }

    /// <summary>Resets the socket when its answer is broken off, so that half a message does not look like a whole one.</summary>
    private sealed class PostedLifetime(HttpContext socket) : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public void Abort()
        {
            // A client that has closed the socket itself waits for our closing message.
            if (!RequestAborted.IsCancellationRequested)
                socket.Abort();
        }
    }
}
