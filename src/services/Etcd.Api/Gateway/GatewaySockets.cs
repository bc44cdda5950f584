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

/// <summary>The gateway's calls over WebSockets (RFC 6455), for browsers, which cannot post a stream: each message in is one of
/// the request, and each frame out is one of the response.</summary>
internal sealed class GatewaySockets
{
    /// <summary>Its pipes, streams and tasks.</summary>
    private const int SocketBytes = 32 << 10;

    private const string Bearer = "Bearer", TokenCookie = "token";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private readonly Func<HttpContext, HttpRequest, Task> _answer;
    private readonly WebSocketMiddleware _handshake;

    /// <param name="answer">Answers a posted request. It also gets the request that the client has really sent.</param>
    public GatewaySockets(Func<HttpContext, HttpRequest, Task> answer)
    {
        _answer = answer;
        // Compat: Go's etcd sends no frame but responses, unless the client asks for it.
        var options = new WebSocketOptions { KeepAliveInterval = TimeSpan.Zero };
        _handshake = new WebSocketMiddleware(ServeAsync, Options.Create(options), NullLoggerFactory.Instance);
    }

    /// <summary>Serves a request that may ask for a WebSocket, or may not.</summary>
    public Task HandleAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpUpgradeFeature>() is { } upgrade)
            context.Features.Set<IHttpUpgradeFeature>(new SocketTransport(upgrade));
        return _handshake.Invoke(context);
    }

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
        var response = new SocketFrames(context, (SocketTransport)context.Features.GetRequiredFeature<IHttpUpgradeFeature>(), options);
        // The call goes on until its frame is complete.
        using var calling = CancellationTokenSource.CreateLinkedTokenSource(givingUp.Token);
        Task receiving = ReceiveAsync(socket, request.Writer, ending);
        Task answering = AnswerAsync(context, request.Reader, response, calling.Token);
        try
        {
            await response.SendAsync(ending.Token, givingUp.Token);
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // The client has left, with or without a closing message.
        }
        await calling.CancelAsync();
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

    private async Task AnswerAsync(HttpContext socket, PipeReader request, SocketFrames response, CancellationToken cancellationToken)
    {
        var posted = new DefaultHttpContext();
        posted.Features.Set<IHttpRequestLifetimeFeature>(new PostedLifetime(socket) { RequestAborted = cancellationToken });
        posted.Features.Set(socket.Features.Get<ClientConnection>());
        posted.Features.Set(response);
        posted.Request.Method = HttpMethods.Post;
        posted.Request.Path = socket.Request.Path;
        posted.Request.Body = request.AsStream();
        // A call writes frames. Only a request that is rejected before it becomes a call has a body.
        using var rejection = new MemoryStream();
        posted.Response.Body = rejection;
        if (TokenOf(socket.Request) is { } authorization)
            posted.Request.Headers.Authorization = authorization;
        try
        {
            await _answer(posted, socket.Request);
            if (rejection.Length > 0)
            {
                ReadOnlySpan<byte> line = rejection.ToArray().AsSpan().TrimEnd((byte)'\n');
                response.BeginMessage(line.Length);
                response.Writer.Write(line);
            }
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The client has left.
        }
        finally
        {
            await response.Writer.CompleteAsync(); // Also after a mistake of ours: the socket must not wait for more.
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
