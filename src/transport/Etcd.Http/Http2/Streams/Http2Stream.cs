using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Etcd.Foundation;
using Etcd.Http.Blocks;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Output;
using Microsoft.AspNetCore.Http;

namespace Etcd.Http.Http2.Streams;

/// <summary>One request and its answer. Used by one reader and one writer at a time, until <see cref="End"/>: afterwards the object may
/// already serve another request.</summary>
public sealed class Http2Stream : IBufferWriter<byte>, IValueTaskSource
{
    /// <summary>Answers up to this size fit into the stream's own block.</summary>
    public const int OwnBlockBytes = 1024;

    private readonly StreamTable _table;
    private readonly FrameWriter _writer;
    private ManualResetValueTaskSourceCore<bool> _flush = new() { RunContinuationsAsynchronously = true };
    private bool _isFlushing;
    // _written: by the application, not flushed yet. _unsent: flushed, and waiting for the client's windows (under the gate).
    private BlockChain _written;
    private BlockChain _unsent;
    private Block? _own;
    private CancellationTokenSource? _source;
    private byte[] _content = [];
    private int _contentBytes;
    // Received, and not yet given back to the connection's window.
    private int _heldBytes;
    private long _receivedBytes;
    private bool _isParked;
    private FlowWindow _receiveWindow;
    private FlowWindow _sendWindow;
    private RequestBody? _body;

    internal Http2Stream(StreamTable table)
    {
        (_table, _writer) = (table, table.Writer);
        TurnToSend = new LinkedListNode<Http2Stream>(this);
    }

    public RequestHead Head { get; private set; } = null!;

    /// <summary>Answers the requests of this stream object, one after the other; <see cref="RunInPool"/> executes it. Set by the first
    /// <see cref="RequestRoute"/>, and replaced by one that answers another kind of request.</summary>
    public IThreadPoolWorkItem? Request { get; set; }

    /// <summary>The whole request body, if it had arrived when the request began, valid until the stream's end; else null, see
    /// <see cref="OpenBody"/>.</summary>
    // Without the cast it would be empty instead of null.
    public ReadOnlyMemory<byte>? Content => _body is null ? _content.AsMemory(0, _contentBytes) : (ReadOnlyMemory<byte>?)null;

    /// <summary>The client has sent the whole request, or has given it up.</summary>
    public bool IsRequestOver { get; private set; }

    /// <summary>The client has cancelled this request or closed the connection.</summary>
    public bool IsReset { get; private set; }

    /// <summary>The object does not serve another request: somebody may still use it after its end.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Fires when the client is gone, after the time of <see cref="CancelAfter"/>, or on <see cref="Cancel"/>.</summary>
    public CancellationToken Cancellation => Source.Token;

    /// <summary>Bytes of the answer's body so far, sent or not.</summary>
    public long WrittenBytes { get; private set; }

    internal ConnectionMemory Memory => _table.Memory;

    internal int Id { get; private set; }

    /// <summary>The request has begun: the rest of its body goes through a pipe.</summary>
    internal bool IsStarted { get; set; }

    /// <summary>What the client may still send.</summary>
    internal ref FlowWindow ReceiveWindow => ref _receiveWindow;

    // The members from here on belong to the sending half, under its gate.
    internal ref FlowWindow SendWindow => ref _sendWindow;

    internal HeaderList? UnsentHead { get; set; }

    internal ref BlockChain Unsent => ref _unsent;

    internal HeaderList? Trailers { get; private set; }

    internal bool IsEnding { get; private set; }

    /// <summary>Its place among the streams that the client's windows hold back.</summary>
    internal LinkedListNode<Http2Stream> TurnToSend { get; }

    internal bool IsBlocked => TurnToSend.List is not null;

    internal bool IsReusable => !IsReset && !IsHeld && _body is null && Head.ExtraBytes == 0;

    private CancellationTokenSource Source
    {
        get
        {
            if (_source is { } source)
                return source;
            lock (_writer.Gate)
            {
                _source ??= new CancellationTokenSource();
                if (IsReset)
                    _source.Cancel();
                return _source;
            }
        }
    }

    /// <returns>The stream on which the request's body is still arriving; null for any other request.</returns>
    public static Http2Stream? Of(HttpRequest request) => (request.BodyReader as RequestBody)?.Stream;

    /// <summary>The request body as it arrives. Call it once.</summary>
    public PipeReader OpenBody() => _body ?? PipeReader.Create(new ReadOnlySequence<byte>(_content, 0, _contentBytes));

    /// <summary>Sets how long the reader of the body waits for its next part, before it gets an <see cref="IOException"/>.</summary>
    public void LimitBodyWait(TimeSpan patience)
    {
        if (_body is not null)
            _body.Patience = patience;
    }

    /// <summary>Fires <see cref="Cancellation"/> after that time, never before it.</summary>
    /// <remarks>Timers count whole milliseconds and may fire up to one early. A client that hears of its deadline while its own clock has
    /// not reached it takes that for a failure of the server and repeats the call.</remarks>
    public void CancelAfter(TimeSpan time) => Source.CancelAfter(TimeSpan.FromMilliseconds(Math.Ceiling(time.TotalMilliseconds) + 1));

    /// <summary>Cancels waiting, in the background. Callable from any thread as long as the stream has not ended.</summary>
    public void Cancel() => _ = Source.CancelAsync();

    /// <summary>Continues <see cref="Request"/> in the thread pool: it may take long, or has to wait.</summary>
    public void RunInPool() => ThreadPool.UnsafeQueueUserWorkItem(Request!, preferLocal: false);

    /// <summary>Sets the head of the answer. It leaves with the first data or with the end.</summary>
    public void Begin(HeaderList head) => UnsentHead = head;

    /// <summary>Announces how many bytes will be written next, so that they do not begin in a block that is too small.</summary>
    public void Expect(int bytes)
    {
        if (_written.IsEmpty)
            AddBlock(Math.Min(bytes, FrameHeader.MaxPayloadBytes));
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Block block = GetBlock(sizeHint);
        return block.Bytes.AsMemory(block.End);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Block block = GetBlock(sizeHint);
        return block.Bytes.AsSpan(block.End);
    }

    public void Advance(int count)
    {
        _written.Last!.End += count;
        WrittenBytes += count;
    }

    /// <summary>Sends what was written, and waits until the client's windows have let it through.</summary>
    /// <exception cref="OperationCanceledException">The client is gone, or the token fired.</exception>
    public ValueTask FlushAsync(CancellationToken cancellationToken)
    {
        bool mustFlush, isDone;
        lock (_writer.Gate)
        {
            if (IsReset)
                return ValueTask.FromException(new OperationCanceledException("the client is gone"));
            _unsent.TakeAll(ref _written);
            isDone = _writer.Pump(this);
            if (!isDone)
            {
                _flush.Reset();
                _isFlushing = true;
            }
            mustFlush = _writer.ClaimFlush();
        }
        if (mustFlush)
            _writer.Flush();
        return isDone ? ValueTask.CompletedTask : AwaitFlushAsync(cancellationToken);
    }

    /// <summary>Ends the answer with everything written so far. Nothing may be done with this object afterwards.</summary>
    public void End(HeaderList? trailers = null)
    {
        Invariant.Holds(!IsEnding, "a response ends once");
        _source?.CancelAfter(Timeout.Infinite); // Its timer would keep it in memory until the client's deadline.
        _body?.Complete();
        bool mustFlush;
        lock (_writer.Gate)
        {
            _unsent.TakeAll(ref _written);
            if (IsReset)
            {
                _unsent.Release();
                ReleaseContent(); // Not earlier: the application may have been reading it.
                _table.AbandonedWorkEnded();
                return;
            }
            Trailers = trailers;
            IsEnding = true;
            if (!_writer.Pump(this))
                _body?.Break(); // The stream may stay for long, and nothing counts the rest of its request.
            mustFlush = _writer.ClaimFlush();
        }
        if (mustFlush)
            _writer.Flush();
    }

    /// <summary>Tells the client that the answer will not be completed. <see cref="End"/> must follow all the same.</summary>
    public void Fail(ErrorCode code = ErrorCode.InternalError)
    {
        bool mustFlush;
        lock (_writer.Gate)
        {
            _table.Refuse(this, code);
            mustFlush = _writer.ClaimFlush();
        }
        if (mustFlush)
            _writer.Flush();
    }

    /// <summary>Makes the object ready for a request.</summary>
    internal void Open(int id, RequestHead head, int sendBytes, int receiveBytes, bool isRequestOver)
    {
        Invariant.Holds(
            _written.IsEmpty && _unsent.IsEmpty && !_isFlushing && !IsReset && _body is null,
            "a stream object has nothing left of its last request");
        (Id, Head, IsRequestOver) = (id, head, isRequestOver);
        (_sendWindow, _receiveWindow) = (new FlowWindow(sendBytes), new FlowWindow(receiveBytes));
        (IsStarted, IsEnding) = (false, false);
        (UnsentHead, Trailers) = (null, null);
        (_contentBytes, _heldBytes, _receivedBytes, WrittenBytes) = (0, 0, 0, 0);
        if (_source?.TryReset() == false)
        {
            _source.Dispose();
            _source = null;
        }
    }

    /// <summary>Counts a part of the request body. Under the gate.</summary>
    /// <returns>False if the body differs from its <c>content-length</c> (RFC 9113 §8.1.1).</returns>
    internal bool TryCount(int bytes, bool isLast) =>
        Head.ContentLength is not { } length || (_receivedBytes += bytes) == length || (_receivedBytes < length && !isLast);

    /// <summary>Takes a part of the request body. Under the gate.</summary>
    internal void Receive(ReadOnlySpan<byte> data, bool isLast)
    {
        IsRequestOver = isLast;
        if (_isParked)
            _table.ReturnCredit(data.Length);
        else
            _heldBytes += data.Length;
        if (_body is null && isLast && !IsStarted)
        {
            KeepWhole(data);
            return;
        }
        EnsureBody().Receive(data, isLast);
    }

    /// <summary>While a request waits for others, its bytes count against its own window alone. A few such requests would else use up the
    /// connection's window, and those they wait for could never be sent.</summary>
    public void SetParked(bool isParked)
    {
        bool mustFlush;
        lock (_writer.Gate)
        {
            _isParked = isParked;
            _table.ReturnCredit(Release(int.MaxValue));
            mustFlush = _writer.ClaimFlush();
        }
        if (mustFlush)
            _writer.Flush();
    }

    /// <summary>The request begins; the part of its body that has not arrived will come through the pipe. Under the gate.</summary>
    internal void Start()
    {
        IsStarted = true;
        if (!IsRequestOver)
            EnsureBody();
    }

    /// <summary>The client has cancelled the request. Under the gate; call <see cref="Cancel"/> afterwards, outside of it.</summary>
    internal void Reset()
    {
        IsReset = true;
        IsRequestOver = true;
        _unsent.Release();
        _body?.Break();
        if (!_isFlushing)
            return;
        _isFlushing = false;
        _flush.SetException(new OperationCanceledException("the client is gone"));
    }

    /// <summary>Takes up to that many bytes of the body off those that count against the connection's window. Under the gate.</summary>
    /// <returns>How many there were.</returns>
    internal int Release(int bytes)
    {
        int released = Math.Min(bytes, _heldBytes);
        _heldBytes -= released;
        return released;
    }

    /// <summary>Frees the memory of <see cref="Content"/>. Under the gate, when the application has ended the request.</summary>
    internal void ReleaseContent()
    {
        if (_content.Length > OwnBlockBytes)
        {
            ArrayPool<byte>.Shared.Return(_content);
            _content = [];
        }
    }

    /// <summary>Everything that was flushed has been written. Under the gate.</summary>
    internal void FlushEnded()
    {
        if (!_isFlushing)
            return;
        _isFlushing = false;
        _flush.SetResult(true);
    }

    // With some room, because the next request or answer is rarely of the very same size.
    private static int OwnSizeFor(int bytes) => Math.Min((bytes | 63) + 65, OwnBlockBytes);

    private RequestBody EnsureBody() => _body ??= new RequestBody(this, _table);

    private void KeepWhole(ReadOnlySpan<byte> data)
    {
        if (_content.Length < data.Length)
            _content = data.Length <= OwnBlockBytes ? new byte[OwnSizeFor(data.Length)] : ArrayPool<byte>.Shared.Rent(data.Length);
        data.CopyTo(_content);
        _contentBytes = data.Length;
    }

    private Block GetBlock(int sizeHint)
    {
        int needed = Math.Max(sizeHint, 1);
        return _written.Last is { } last && last.FreeBytes >= needed ? last : AddBlock(Math.Max(needed, OwnBlockBytes));
    }

    private Block AddBlock(int bytes)
    {
        Block block;
        if (_written.IsEmpty && bytes <= OwnBlockBytes && _own is not { IsInUse: true })
            block = _own?.Bytes.Length >= FrameHeader.Size + bytes ? _own.Reuse() : _own = Block.Create(FrameHeader.Size + OwnSizeFor(bytes));
        else
            block = bytes <= FrameHeader.MaxPayloadBytes ? _table.Memory.RentBlock() : _table.Memory.Count(Block.Create(FrameHeader.Size + bytes));
        // Room for the frame's header.
        block.Start = block.End = FrameHeader.Size;
        _written.Append(block);
        return block;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask AwaitFlushAsync(CancellationToken cancellationToken)
    {
        await using CancellationTokenRegistration giveUp = cancellationToken.UnsafeRegister(static (stream, token) => ((Http2Stream)stream!).CancelFlush(token), this);
        await new ValueTask(this, _flush.Version);
    }

    private void CancelFlush(CancellationToken cancellationToken)
    {
        lock (_writer.Gate)
        {
            if (!_isFlushing)
                return;
            _isFlushing = false;
            _flush.SetException(new OperationCanceledException(cancellationToken));
        }
    }

    void IValueTaskSource.GetResult(short token) => _flush.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _flush.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _flush.OnCompleted(continuation, state, token, flags);
}
