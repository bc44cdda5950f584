using System.Buffers;
using System.Runtime.CompilerServices;
using Etcd.Foundation;
using Etcd.Foundation.Memory;
using Etcd.Http;
using Etcd.Http.Http2;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;
using Etcd.Protocol.Errors;

namespace Etcd.Grpc.Server;

/// <summary>A call on an HTTP/2 stream. One instance serves many unary calls of a connection, one after the other.</summary>
internal sealed class StreamCall : ServerCall, IThreadPoolWorkItem
{
    /// <summary>Memory of an open call with a tiny message.</summary>
    private const int CallBytes = 6 << 10;

    /// <summary>As it was received, and as a log entry or parsed.</summary>
    private const int MessageCopies = 2;

    private static readonly TimeSpan s_longestTimer = TimeSpan.FromMilliseconds(uint.MaxValue - 20);
    // Clients report a reset as "deadline exceeded" only if their own clock agrees, and some read a clock value that is a few milliseconds old.
    private static readonly TimeSpan s_grace = TimeSpan.FromMilliseconds(10);
    // How long after its deadline a client may go on reading a message that was begun before.
    private static readonly TimeSpan s_patienceAmidMessage = TimeSpan.FromSeconds(5);
    private static readonly HeaderList s_ok = new(0, CallRoute.StatusFields(GrpcStatus.Ok)) { Repeats = true };

    private readonly GrpcApplication _application;
    private readonly Http2Stream _stream;
    private readonly Action _goOn;
    private readonly Lock _abortLock = new();
    private ConfiguredValueTaskAwaitable<GrpcStatus>.ConfiguredValueTaskAwaiter _answering;
    private CallRoute? _route;
    private MessageReader? _reader;
    private ReadOnlyMemory<byte> _message;
    private GrpcStatus? _abortStatus;
    private CancellationTokenSource? _lateEnd;
    private bool _isCounted;
    private bool _hasBegun;
    // Position in the answer at which the message that was begun last must end.
    private long _messageEnd;
    // Written since the last flush. All threads share the metrics, so a burst of messages updates them once.
    private (int Messages, long Bytes) _uncounted;

    public StreamCall(GrpcApplication application, Http2Stream stream, ClientConnection connection)
    {
        (_application, _stream, Connection) = (application, stream, connection);
        _goOn = GoOn;
    }

    public override ReadOnlyMemory<byte> Message => _message;

    public override ClientConnection Connection { get; }

    public override ServerMethod Method => _route!.Method!;

    public override CancellationToken CancellationToken => _stream.Cancellation;

    /// <summary>Its message had arrived when the call began.</summary>
    public bool IsWhole => _reader is null;

    /// <summary>With its head, which stays until the handler has ended, also if the connection is gone before.</summary>
    private int OwnBytes => CallBytes + _stream.Head.ExtraBytes;

    /// <summary>Binds this object to a call that has just arrived.</summary>
    public void Open(CallRoute route)
    {
        Invariant.Holds(!_isCounted && _reader is null, "a call object has nothing left of its last call");
        Reset();
        (_route, Metrics, FlushesSmallParts) = (route, route.Metrics, false);
        _hasBegun = false;
        _messageEnd = 0;
        RequiresLeader = false;
        if (Method.IsStreaming)
            _stream.IsHeld = true; // Streams are ended from outside, perhaps after they have ended by themselves.
        if (route.Timeout < s_longestTimer)
            _stream.CancelAfter(route.Timeout.Value + s_grace);
    }

    /// <summary>Counts the call among the sessions until its end.</summary>
    /// <returns>False if there is no memory for it.</returns>
    public bool TryCount() => _isCounted =
        !Method.IsStreaming ? Connection.TryBeginCall(OwnBytes)
        : Method.RenewsLeases ? Connection.TryBeginRenewals(OwnBytes)
        : Connection.Sessions.TryCharge(SessionKind.Bulk, OwnBytes);

    /// <summary>Counts a message for which no work memory is reserved.</summary>
    /// <returns>False if there is no memory for it.</returns>
    public bool TryHoldMessage(long bytes) =>
        bytes <= CallMemory.TinyBytes || Memory.TryHold(Method.IsStreaming ? SessionKind.Bulk : SessionKind.Call, MessageCopies * bytes);

    /// <summary>Goes on in the thread pool with <see cref="GrpcApplication.RunAsync"/>.</summary>
    public void RunInPool() => _stream.RunInPool();

    /// <summary>Takes the only message of a request that has already arrived, as nearly all have.</summary>
    /// <returns>False if it has not arrived, or is compressed or malformed.</returns>
    public bool TryTakeMessage(int maxMessageBytes)
    {
        const int Size = FramePrefix.Size;
        if (_stream.Content is not { Length: >= Size } content)
            return false;
        ReadOnlySpan<byte> bytes = content.Span;
        if (bytes[0] != 0 || System.Buffers.Binary.BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]) != bytes.Length - Size || bytes.Length - Size > maxMessageBytes)
            return false;
        _message = content[Size..];
        return true;
    }

    /// <summary>Prepares reading the request as a stream of messages.</summary>
    public void OpenRequest(int maxMessageBytes)
    {
        _reader = new MessageReader();
        _reader.Reset(_stream.OpenBody(), maxMessageBytes, GetHeader(GrpcHeaders.Encoding));
    }

    /// <summary>Reads the only message of a call, without counting it.</summary>
    /// <param name="patience">Longest wait for its next part.</param>
    public ValueTask<bool> ReadSingleAsync(TimeSpan patience)
    {
        _stream.LimitBodyWait(patience);
        return ReadUncountedAsync();
    }

    public override void Start()
    {
        base.Start();
        if (Method.HasSingleRequest)
            CountMessage();
    }

    public override string? GetHeader(string name) => _stream.Head.Find(name);

    public override async ValueTask<bool> ReadAsync()
    {
        if (!await ReadUncountedAsync())
            return false;
        CountMessage();
        return true;
    }

    public override IBufferWriter<byte> StartMessage(int messageBytes)
    {
        BeginAnswer();
        _stream.Expect(Math.Min(FramePrefix.Size + messageBytes, FlushesSmallParts ? Http2Stream.OwnBlockBytes : int.MaxValue));
        FramePrefix.Write(_stream, messageBytes);
        _messageEnd = _stream.WrittenBytes + messageBytes;
        ResponseBytes += messageBytes;
        _uncounted = (_uncounted.Messages + 1, _uncounted.Bytes + messageBytes);
        return _stream;
    }

    public override ValueTask FlushAsync()
    {
        BeginAnswer();
        CountSent();
        return _stream.FlushAsync(_route!.Timeout < s_longestTimer && _stream.WrittenBytes < _messageEnd ? LateEnd() : _stream.Cancellation);
    }

    public override void Abort(GrpcStatus status)
    {
        lock (_abortLock)
        {
            if (!Method.IsStreaming || _abortStatus is not null)
                return;
            _abortStatus = status;
        }
        _stream.Cancel();
    }

    public override void CutOff() => _stream.Fail();

    /// <summary>The status of a call whose token fired.</summary>
    public GrpcStatus StatusOfCancellation() => _stream.IsReset ? CallStatus.Canceled : CallStatus.DeadlineExceeded;

    /// <summary>Calls <see cref="GrpcApplication.Finish"/> when the handler has answered.</summary>
    public void FinishAfter(ValueTask<GrpcStatus> answering)
    {
        _answering = answering.ConfigureAwait(false).GetAwaiter();
        _answering.UnsafeOnCompleted(_goOn);
    }

    /// <summary>Sends the status and ends the call. Nothing may be done with it afterwards.</summary>
    public void Close(GrpcStatus status)
    {
        if (Method.IsStreaming)
        {
            lock (_abortLock)
                status = _abortStatus ?? status;
        }
        if (_stream.IsReset && !status.IsOk)
            status = CallStatus.Canceled; // Nobody reads it, but the metrics count it.
        CountSent();
        _application.Recorder.Record(this, status);
        _reader?.Release();
        _lateEnd?.Dispose();
        (_reader, _lateEnd, _message) = (null, null, default);
        ReleaseMemory();
        EndCount();
        if (!_hasBegun)
        {
            // Nothing was sent: one header block with the status in it, and the stream is over.
            _stream.Begin(_route!.WithStatus(status, RetryAfter));
            _stream.End();
        }
        else if (_stream.WrittenBytes < _messageEnd)
        {
            // To every client, a status after half a message is a protocol error. With this code, a client whose deadline has passed reports that.
            _stream.Fail(status.Code is StatusCode.DeadlineExceeded or StatusCode.Canceled ? ErrorCode.Cancel : ErrorCode.InternalError);
            _stream.End();
        }
        else
        {
            _stream.End(status.IsOk && status.Message.Length == 0 ? s_ok : new HeaderList(0, CallRoute.StatusFields(status)));
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = _application.RunAsync(this);

    /// <summary>Fires some time after the deadline, for parts of a message.</summary>
    /// <remarks>Compat: as Go's server, we do not break a message off at the deadline. The client ends the call by its own clock, and clients in Go
    /// report a reset that comes earlier as "unexpected EOF".</remarks>
    private CancellationToken LateEnd()
    {
        if (_lateEnd is null)
        {
            TimeSpan left = _route!.Timeout!.Value - Elapsed;
            _lateEnd = new CancellationTokenSource((left > TimeSpan.Zero ? left : TimeSpan.Zero) + s_patienceAmidMessage);
        }
        return _lateEnd.Token;
    }

    private void GoOn()
    {
        ConfiguredValueTaskAwaitable<GrpcStatus>.ConfiguredValueTaskAwaiter answering = _answering;
        _answering = default;
        _application.FinishWith(this, answering);
    }

    private void BeginAnswer()
    {
        if (_hasBegun)
            return;
        _hasBegun = true;
        _stream.Begin(_route!.ResponseHead);
    }

    /// <summary>Reads the next message; a large one when there is memory for it.</summary>
    private async ValueTask<bool> ReadUncountedAsync()
    {
        _message = default;
        ReleaseMemory();
        long bytes = await _reader!.PeekSizeAsync(_stream.Cancellation);
        bool hasRead;
        if (bytes <= CallMemory.SmallBodyBytes)
        {
            HoldMessage(bytes);
            hasRead = await _reader.ReadAsync(_stream.Cancellation);
        }
        else
        {
            await _application.Gate.AdmitLargeAsync(this);
            hasRead = await Memory.ReceiveAsync(bytes, MessageCopies, _stream, _reader.ReadAsync);
            // A stream may last for hours, and a compressed message may have turned out small.
            if (Method.IsStreaming || _reader.Current.Length <= CallMemory.SmallBodyBytes)
            {
                Memory.Release();
                HoldMessage(_reader.Current.Length);
            }
        }
        _message = _reader.Current;
        return hasRead;
    }

    private void HoldMessage(long bytes)
    {
        if (!TryHoldMessage(bytes))
            throw new RpcException(WhyNoSession(EtcdError.TooManyLargeRequests));
    }

    private void EndCount()
    {
        if (_isCounted && Method.RenewsLeases)
            Connection.EndRenewals(OwnBytes);
        else if (_isCounted && Method.IsStreaming)
            Connection.Sessions.Charge(-OwnBytes);
        else if (_isCounted)
            Connection.EndCall(OwnBytes);
        _isCounted = false;
    }

    private void CountSent()
    {
        if (_uncounted.Messages == 0)
            return;
        Metrics!.Sent.Add(_uncounted.Messages);
        _application.Metrics.SentBytes.Add(_uncounted.Bytes);
        _uncounted = default;
    }

    private void CountMessage()
    {
        Metrics!.Received.Increment();
        _application.Metrics.ReceivedBytes.Add(_message.Length);
    }
}
