using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text.Json;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Etcd.Api.Gateway;

/// <summary>A call that came as JSON over HTTP: its handler reads and writes protobuf as for any other call.</summary>
internal sealed class GatewayCall : ServerCall, IDisposable
{
    private const string MetadataPrefix = "Grpc-Metadata-";
    private const int FlushesPerTurn = 4;

    private readonly HttpContext _context;
    private readonly GatewayRoute _route;
    private readonly JsonObjectReader _requests;
    private readonly Lock _abortLock = new();
    private readonly CancellationTokenSource _ending;
    private readonly MessageChunks? _chunks;
    private readonly SocketFrames? _frames;
    private ITimer? _deadline;
    private OpenResponse? _response;
    // The last complete message. Its buffers serve the next one until a flush, so that a stream that waits keeps none.
    private OpenResponse? _finished;
    private byte[] _message = [];
    private long _countedBytes, _flushes;
    private bool _hasRead, _hasWritten;
    private bool _isOver;

    /// <param name="maxJsonBytes">Of one request message.</param>
    public GatewayCall(HttpContext context, GatewayRoute route, int maxJsonBytes, ICallGate gate)
    {
        _context = context;
        _route = route;
        EndsByItself = route.Request == LeaseKeepAliveRequest.Descriptor && context.Request.ContentLength is not null;
        _requests = new JsonObjectReader(this, gate, context.Request, Method.HasSingleRequest ? context.Request.ContentLength : null, maxJsonBytes);
        _ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        Connection = context.Features.Get<ClientConnection>() ?? new ClientConnection();
        _frames = context.Features.Get<SocketFrames>();
        if (Method.IsStreaming)
        {
            PlainReply.ForbidBuffering(context.Response);
            _chunks = MessageChunks.TryStart(context);
        }
        // A stream may be silent for hours.
        if (!Method.HasSingleRequest && context.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
            rate.MinDataRate = null;
        // The reader limits each message, and says why. Kestrel's limit is left only for the framing of a single request's chunks.
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize += Method.HasSingleRequest && context.Request.ContentLength is null ? 2L * maxJsonBytes : null;
    }

    public override ReadOnlyMemory<byte> Message => _message;

    public override ClientConnection Connection { get; }

    public override CancellationToken CancellationToken => _ending.Token;

    public override ServerMethod Method => _route.Method;

    /// <summary>It is there as protobuf, as text and in the connection's buffer.</summary>
    public override int ResponseCopies => 4;

    /// <summary>What to answer when the call was cut short.</summary>
    public GrpcStatus AbortStatus { get; private set; } = CallStatus.Canceled;

    /// <summary>Whether the client's certificate names the user of a call that has no token.</summary>
    public bool AcceptsCertificate { get; init; }

    public override Credentials Accepts => AcceptsCertificate ? Credentials.Token | Credentials.Certificate : Credentials.Token;

    /// <summary>Whether it renews leases with a body of known length. A stopping server finishes such a stream like a unary call, because
    /// Patroni gives up its lock at any error from it.</summary>
    public bool EndsByItself { get; }

    /// <summary>A chunk and a WebSocket's frame begin with their length.</summary>
    public override bool WantsPreview => _chunks is not null || _frames is not null;

    protected override string Via => "gateway";

    private PipeWriter Output => _frames?.Writer ?? _context.Response.BodyWriter;

    /// <summary>Headers with the gateway's prefix, and the token, become metadata.</summary>
    public override string? GetHeader(string name) => name switch
    {
        "authorization" => First("Authorization") ?? First(MetadataPrefix + name),
        "user-agent" => First(name),
        _ => First(MetadataPrefix + name),
    };

    /// <summary>Lets the call end when the time in its <c>Grpc-Timeout</c> header is over.</summary>
    /// <exception cref="RpcException">The header is malformed.</exception>
    public void StartDeadline()
    {
        if (First(GrpcHeaders.Timeout) is not { Length: > 0 } text)
            return;
        if (!GrpcTimeout.TryParse(text, out TimeSpan timeout, out _))
            throw new RpcException(new GrpcStatus(StatusCode.InvalidArgument, $"invalid grpc-timeout: {text}"));
        if (timeout > TimeSpan.Zero && timeout.TotalMilliseconds < int.MaxValue)
            _deadline = TimeProvider.System.CreateTimer(_ => Cancel(CallStatus.DeadlineExceeded), null, timeout, Timeout.InfiniteTimeSpan);
    }

    public override async ValueTask<bool> ReadAsync()
    {
        _message = [];
        try
        {
            if (await _requests.ReadAsync(CancellationToken) is not { } json)
                return false;
            _message = GatewayJson.ParseRequest(json, _route.Request);
            Metrics?.Received.Increment();
            _hasRead = true;
            return true;
        }
        catch (Exception problem) when (_hasRead && problem is JsonException or RpcException { Status.Code: StatusCode.InvalidArgument })
        {
            return false; // Compat: Go's gateway stops reading at a malformed message, and the watches before it go on.
        }
        catch (JsonException problem)
        {
            throw GatewayJson.NotJson(problem);
        }
        finally
        {
            if (Method.IsStreaming)
                Memory.Release();
        }
    }

    public override IBufferWriter<byte> StartMessage(int messageBytes)
    {
        WriteStarted();
        ResponseBytes += messageBytes;
        Metrics?.Sent.Increment();
        ArrayBufferWriter<byte> encoded = _finished?.Encoded ?? new(), text = _finished?.Text ?? new();
        _response = new(messageBytes, encoded, new ResponseJson(text, _route.Response, messageBytes, Method.IsStreaming), text);
        return _response.Encoded;
    }

    public override void Preview(Action<IBufferWriter<byte>> writeRest)
    {
        OpenResponse open = _response!;
        using var length = new JsonLength(_route.Response, open.MessageBytes, Method.IsStreaming);
        length.Write(open.Encoded.WrittenSpan);
        writeRest(length);
        open.TextBytes = length.Bytes;
    }

    public override async ValueTask FlushAsync()
    {
        WriteStarted();
        _finished = null;
        if (WantsPreview && _response is { TextBytes: null })
            return;
        await Output.FlushAsync(CancellationToken);
        // Each part is a system call that does not wait. Thousands of calls in small parts would keep the pool from the other members.
        if (++_flushes % FlushesPerTurn == 0)
            await Task.Yield();
    }

    public override void Abort(GrpcStatus status)
    {
        if (Method.IsStreaming)
            Cancel(status);
    }

    private void Cancel(GrpcStatus status)
    {
        lock (_abortLock)
        {
            if (_isOver)
                return;
            _isOver = true;
            AbortStatus = status;
            // Callbacks run elsewhere, not under this lock.
            _ = _ending.CancelAsync();
        }
    }

    public override void CutOff() => _context.Abort();

    /// <summary>Writes the end of the answer: the last message, or the refusal.</summary>
    public async ValueTask EndAsync(GrpcStatus status)
    {
        HttpResponse response = _context.Response;
        if (status.IsOk || _hasWritten)
            WriteStarted();
        if (status.IsOk)
        {
            if (!response.HasStarted)
                response.ContentType = "application/json"; // A stream without any message.
        }
        else if (_response is not null && _hasWritten)
        {
            // Half a message is out, and the client must not take it for the whole.
            _context.Abort();
            return;
        }
        else
        {
            if (!response.HasStarted)
                response.StatusCode = GatewayJson.HttpStatusOf(status.Code);
            if (status.Code == StatusCode.Unauthenticated && !Method.IsStreaming)
                response.Headers.WWWAuthenticate = status.Message;
            if (RetryAfter > TimeSpan.Zero)
                response.Headers.RetryAfter = Math.Ceiling(RetryAfter.TotalSeconds).ToString(CultureInfo.InvariantCulture);
            response.ContentType ??= "application/json";
            var refusal = new ArrayBufferWriter<byte>();
            GatewayJson.WriteError(refusal, status, Method.IsStreaming);
            BeginMessage(refusal.WrittenCount);
            Write(refusal.WrittenSpan, isWhole: true);
        }
        _chunks?.EndResponse();
        await Output.FlushAsync(_context.RequestAborted);
    }

    public void Dispose()
    {
        lock (_abortLock)
            _isOver = true;
        _deadline?.Dispose();
        _response?.Json.Dispose();
        CountBuffers(0);
        _ending.Dispose();
    }

    private string? First(string header) => _context.Request.Headers.TryGetValue(header, out var values) ? values[0] : null;

    /// <summary>Passes on what the handler has written: a whole message, or a part of a large one.</summary>
    private void WriteStarted()
    {
        if (_response is not { } open)
            return;
        if (!_context.Response.HasStarted)
        {
            _context.Response.ContentType = "application/json";
            _context.Response.Headers["Grpc-Metadata-Content-Type"] = GrpcHeaders.ContentType;
        }
        open.Json.Take(open.Encoded);
        if (open.Json.IsComplete)
            open.TextBytes ??= open.SentBytes + open.Text.WrittenCount;
        // Where a message begins with its length, the text stays here until that is known.
        if (!WantsPreview || open.TextBytes is not null)
            WriteText(open);
        CountBuffers(open.Json.IsComplete ? 0 : open.Encoded.Capacity + (long)open.Text.Capacity);
        if (!open.Json.IsComplete)
            return;
        open.Json.Dispose();
        (_finished, _response) = (open, null);
    }

    private void WriteText(OpenResponse open)
    {
        if (open.SentBytes == 0 && open.TextBytes is { } length)
            BeginMessage(length);
        open.SentBytes += open.Text.WrittenCount;
        // Events that are read from the database can differ from their preview if a compaction has come in between.
        if (open.SentBytes > open.TextBytes || (open.Json.IsComplete && open.SentBytes < open.TextBytes))
            _context.Abort();
        Write(open.Text.WrittenSpan, open.Json.IsComplete);
        open.Text.ResetWrittenCount();
    }

    private void CountBuffers(long bytes)
    {
        if (bytes != _countedBytes)
            Connection.AddBacklog(bytes - _countedBytes);
        _countedBytes = bytes;
    }

    /// <param name="bytes">In a stream this includes the line break, which a frame does not have.</param>
    private void BeginMessage(long bytes)
    {
        _chunks?.BeginMessage(bytes);
        _frames?.BeginMessage(Method.IsStreaming ? bytes - 1 : bytes);
    }

    private void Write(ReadOnlySpan<byte> json, bool isWhole)
    {
        // A small answer has a length, which simple clients rely on.
        if (isWhole && !Method.IsStreaming && !_hasWritten)
            _context.Response.ContentLength = json.Length;
        _hasWritten = true;
        Output.Write(_frames is null ? json : json.TrimEnd((byte)'\n'));
        if (isWhole)
            _chunks?.EndMessage();
    }

    /// <summary>A response message on its way: the handler writes to <see cref="Encoded"/>, <paramref name="Json"/> to <paramref name="Text"/>.</summary>
    private sealed record OpenResponse(int MessageBytes, ArrayBufferWriter<byte> Encoded, ResponseJson Json, ArrayBufferWriter<byte> Text)
    {
        /// <summary>The length of the whole JSON; null until the message has been previewed or is complete.</summary>
        public long? TextBytes { get; set; }

        public long SentBytes { get; set; }
    }
}
