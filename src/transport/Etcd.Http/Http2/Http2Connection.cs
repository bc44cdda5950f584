using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Etcd.Foundation.Threading;
using Etcd.Http.Blocks;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Output;
using Etcd.Http.Http2.Streams;
using Etcd.Networking.Polling;

namespace Etcd.Http.Http2;

/// <summary>The server side of one HTTP/2 connection. It reads frames and starts each request once its headers have arrived;
/// <see cref="FrameWriter"/> sends the responses.</summary>
/// <remarks>The frames of one read are processed before the first request starts. So most requests start with their whole body available,
/// and their responses go out in one send.</remarks>
internal sealed class Http2Connection
{
    private const ushort MaxConcurrentStreams = 3, InitialWindowSize = 4, MaxHeaderListSize = 6;

    /// <summary>The number of complete requests that may start before the next check that the client reads its responses.</summary>
    private const int MaxStartedAtOnce = 100;

    /// <summary>The limit on stream windows that SETTINGS frames may resize per second. One 15-byte frame resizes every stream.</summary>
    private const int MaxResizedPerSecond = 1_000_000;

    private static readonly TimeSpan s_linger = TimeSpan.FromMilliseconds(500);

    private readonly PipeReader _input;
    private readonly IRequestRouter _router;
    private readonly HttpLimits _limits;
    private readonly TimeProvider _clock;
    private readonly Action _abort;
    private readonly ConnectionLog _log;
    private readonly StreamTable _streams;
    private readonly FrameWriter _writer;
    private readonly HeaderDecoder _decoder;
    private readonly HeaderBlock _block;
    private readonly PingPolicy _pings;
    private readonly ConnectionWatch _watch;
    private readonly ShutdownNotice _notice;
    private readonly FrameTaker _take;
    private readonly List<Http2Stream> _arrived = [];
    private int _arrivedWhole;
    private int _deferred; // The number of streams at the front of _arrived that the last round deferred.
    private int _lastStreamId;
    private int _lastCancelled; // The stream of the client's last RST_STREAM.
    private long _resized, _resizedSince;
    private bool _hasSettings;
    private bool _isClosing; // Guarded by _writer.Gate.
    private volatile bool _isOver;

    /// <param name="socket">The socket to write to directly; null if the transport transforms its output, as TLS does.</param>
    /// <param name="abort">Closes the transport at once, even while it waits for the client. Any thread may call it.</param>
    public Http2Connection(
        IDuplexPipe transport, ConnectedSocket? socket, ConnectionMemory memory, Action abort, IRequestRouter router, HttpLimits limits,
        TimeProvider clock, ConnectionLog log)
    {
        (_abort, _log) = (abort, log);
        _input = transport.Input;
        _router = router;
        _limits = limits;
        _clock = clock;
        _streams = new StreamTable(socket is null ? new PipeSink(transport.Output) : new SocketSink(socket), memory, limits.StreamWindowBytes, OnIdle);
        _writer = _streams.Writer;
        _decoder = new HeaderDecoder(limits.MaxHeaderBytes);
        _block = new HeaderBlock(limits.MaxHeaderBytes, memory);
        _pings = new PingPolicy(limits.MinPingInterval, clock);
        _watch = new ConnectionWatch(limits, clock, SendKeepAlivePing, Abort);
        _notice = new ShutdownNotice(_writer, clock, Close);
        _take = Take;
    }

    /// <summary>Serves the connection until one side ends it.</summary>
    /// <param name="closing">Starts a graceful shutdown: the client gets GOAWAY, and the connection closes after its last request.</param>
    public async Task RunAsync(CancellationToken closing)
    {
        try
        {
            WriteGreeting();
            await using CancellationTokenRegistration registration =
                closing.UnsafeRegister(static notice => ((ShutdownNotice)notice!).Send(), _notice);
            await ReadAsync();
            if (_isClosing)
            {
                _log.Closed(ConnectionLog.Stop);
                await LingerAsync();
            }
        }
        catch (ConnectionError broken)
        {
            _log.Closed($"{broken.Code}: {broken.Message}");
            lock (_writer.Gate)
                _writer.WriteGoAway(_lastStreamId, broken.Code, broken.Message);
            _streams.AbandonAll();
            await LingerAsync();
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            // The client has closed the connection.
        }
        finally
        {
            _watch.Dispose();
            _notice.Dispose();
            lock (_writer.Gate)
                _isOver = true; // The shutdown notice's timer may be calling Close right now.
            _streams.AbandonAll();
            await EndAsync();
        }
    }

    private void WriteGreeting()
    {
        lock (_writer.Gate)
        {
            _writer.WriteSettings(
            [
                (MaxConcurrentStreams, (uint)_limits.MaxConcurrentStreams), (InitialWindowSize, (uint)_limits.StreamWindowBytes), (MaxHeaderListSize, (uint)_limits.MaxHeaderBytes),
            ]);
            _writer.WriteWindowUpdate(streamId: 0, _streams.ConnectionWindowBytes - FlowWindow.InitialBytes);
        }
        _writer.OnBatchEnd();
    }

    private async Task ReadAsync()
    {
        await ReadPrefaceAsync();
        while (!_isOver)
        {
            ReadResult result = await _input.ReadAsync();
            ReadOnlySequence<byte> buffer = result.Buffer;
            SequencePosition consumed = buffer.End;
            bool hasSeenAll = true, isUnfinished = false;
            WorkBatch.Begin();
            try
            {
                consumed = FrameCutter.Cut(buffer, _take, out hasSeenAll);
                bool isAllTaken = buffer.Slice(consumed).IsEmpty;
                hasSeenAll |= isAllTaken; // The frame at which Take stopped may have been the last one in the buffer.
                isUnfinished = _block.IsOpen || !isAllTaken;
                _watch.Received(isUnfinished, tookFrames: !_block.IsOpen && !consumed.Equals(buffer.Start));
                StartArrived(hasSeenAll);
            }
            finally
            {
                WorkBatch.End();
                _input.AdvanceTo(consumed, hasSeenAll ? buffer.End : consumed);
            }
            if (result.IsCompleted && hasSeenAll)
                return;
            if (_streams.IsOverloaded)
                await PauseReadingAsync(isUnfinished);
        }
    }

    /// <summary>Pauses reading until the client has read its responses and the requests that it cancelled have finished.</summary>
    /// <param name="isUnfinished">Whether a frame or header block is incomplete. The timeout for the rest starts after this pause.</param>
    private async ValueTask PauseReadingAsync(bool isUnfinished)
    {
        _watch.Received(isUnfinished: false, tookFrames: false);
        while (!_isOver && _streams.IsOverloaded)
        {
            Task progress = _writer.WhenProgressAsync();
            if (_streams.IsOverloaded) // Checked again, because progress before the line above is not reported.
                await progress;
        }
        _watch.Received(isUnfinished, tookFrames: true);
    }

    private async ValueTask ReadPrefaceAsync()
    {
        byte[] preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray();
        ReadResult result = await _input.ReadAtLeastAsync(preface.Length);
        ReadOnlySequence<byte> start = result.Buffer.Slice(0, Math.Min(preface.Length, result.Buffer.Length));
        bool isPreface = start.ToArray().SequenceEqual(preface);
        _input.AdvanceTo(start.End);
        // RFC 9113 §3.4.
        if (!isPreface)
            throw FrameRules.Broken("the connection does not begin with the HTTP/2 preface");
    }

    /// <summary>Starts the requests that this read brought, in their order.</summary>
    /// <param name="hasSeenAll">Whether all received frames were processed. If not, the remaining frames may complete a request.</param>
    private void StartArrived(bool hasSeenAll)
    {
        int waiting = 0;
        for (int i = 0; i < _arrived.Count; i++)
        {
            Http2Stream stream = _arrived[i];
            // An incomplete request is deferred only once: a client can send frames for ever, and no limit counts a request before it
            // starts.
            if (!hasSeenAll && !stream.IsRequestOver && i >= _deferred)
            {
                _arrived[waiting++] = stream;
                continue;
            }
            lock (_writer.Gate)
            {
                // One read can bring thousands of requests, whose error responses quote a long header that cost the client one byte.
                if (_writer.IsFlooded)
                    _streams.Refuse(stream, ErrorCode.RefusedStream);
                if (stream.IsReset)
                {
                    stream.End(); // The stream was reset before it started, so a part of its body may be missing.
                    continue;
                }
                stream.Start();
            }
            (stream.Head.Route ??= _router.Find(stream.Head)).Start(stream);
        }
        _arrived.RemoveRange(waiting, _arrived.Count - waiting);
        (_arrivedWhole, _deferred) = (0, waiting);
        bool mustFlush;
        lock (_writer.Gate)
            mustFlush = _writer.ClaimFlush();
        if (mustFlush)
            _writer.Flush();
    }

    private bool Take(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        // RFC 9113 §4.3.
        if (_block.IsOpen && (frame.Type != FrameType.Continuation || frame.StreamId != _block.StreamId))
            throw FrameRules.Broken("another frame interrupts a header block");
        // RFC 9113 §3.4.
        if (!_hasSettings && (frame.Type != FrameType.Settings || frame.Has(FrameFlags.Ack)))
            throw FrameRules.Broken("the first frame is not SETTINGS");
        switch (frame.Type)
        {
            case FrameType.Data:
                TakeData(frame, payload);
                break;
            case FrameType.Headers:
                _block.Begin(frame, FrameRules.WithoutPadding(frame, payload));
                TakeHeaders();
                break;
            case FrameType.Continuation:
                _block.Continue(frame, payload);
                TakeHeaders();
                break;
            case FrameType.Priority:
                TakePriority(frame, payload);
                break;
            case FrameType.ResetStream:
                TakeReset(frame, payload);
                break;
            case FrameType.Settings:
                TakeSettings(frame, payload);
                break;
            case FrameType.Ping:
                TakePing(frame, payload);
                break;
            case FrameType.GoAway:
                FrameRules.RequireStream(frame, isStream: false);
                break;
            case FrameType.WindowUpdate:
                TakeWindowUpdate(frame, payload);
                break;
            case FrameType.PushPromise:
                throw FrameRules.Broken("a client must not push"); // RFC 9113 §8.4.
        }
        // Frames of unknown types are ignored (RFC 9113 §5.5).
        if (frame.Type is FrameType.Headers or FrameType.Data && frame.Has(FrameFlags.EndStream))
            _arrivedWhole++;
        return _arrivedWhole < MaxStartedAtOnce;
    }

    private void TakeData(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        RequireKnown(frame);
        ReadOnlySpan<byte> data = FrameRules.WithoutPadding(frame, payload);
        lock (_writer.Gate)
        {
            _streams.Receive(payload.Length);
            // Flow-control credit is returned at once for bytes that no handler will read: padding, which counts (RFC 9113 §6.1), and data
            // that was in flight when its stream closed (RFC 9113 §5.1, "closed").
            if (!_streams.TryGet(frame.StreamId, out Http2Stream? stream))
            {
                _streams.ReturnCredit(payload.Length);
                if (WasClosedByClient(frame.StreamId))
                    _writer.WriteReset(frame.StreamId, ErrorCode.StreamClosed);
                return;
            }
            // RFC 9113 §5.1, "half-closed (remote)"; §6.9.1; §8.1.1.
            ErrorCode error = stream.IsRequestOver ? ErrorCode.StreamClosed
                : !stream.ReceiveWindow.Take(payload.Length) ? ErrorCode.FlowControlError
                : !stream.TryCount(data.Length, frame.Has(FrameFlags.EndStream)) ? ErrorCode.ProtocolError
                : ErrorCode.NoError;
            if (error != ErrorCode.NoError)
            {
                _streams.ReturnCredit(payload.Length);
                _streams.Refuse(stream, error);
                return;
            }
            stream.Receive(data, frame.Has(FrameFlags.EndStream));
            _streams.ReturnBoth(stream, payload.Length - data.Length);
        }
    }

    private void TakeHeaders()
    {
        if (_block.IsOpen)
            return;
        int id = _block.StreamId;
        // A client's stream ids are odd and increasing (RFC 9113 §5.1.1).
        if (id % 2 == 0)
            throw FrameRules.Broken("the number of a client's stream is even");
        if (id <= _lastStreamId)
        {
            TakeTrailers(id);
            return;
        }
        RequestHead? head = _decoder.ReadRequest(_block.Bytes);
        if (_block.DependsOnItself)
            head = null;
        lock (_writer.Gate)
        {
            if (_isClosing)
                return; // GOAWAY has told the client that this stream will not be processed (RFC 9113 §6.8).
            _lastStreamId = id;
            // RFC 9113 §8.1.1; §5.1.2.
            if (head is null || _streams.Count >= _limits.MaxConcurrentStreams || _writer.IsBehind)
                _writer.WriteReset(id, head is null ? ErrorCode.ProtocolError : ErrorCode.RefusedStream);
            else
                _arrived.Add(_streams.Open(id, head, _block.EndsStream));
        }
    }

    private void TakeTrailers(int id)
    {
        bool areTrailers = _decoder.SkipTrailers(_block.Bytes);
        lock (_writer.Gate)
        {
            if (!_streams.TryGet(id, out Http2Stream? stream))
            {
                // HEADERS on a stream that the client closed is an error (RFC 9113 §5.1.1). Other trailers were in flight at the reset.
                if (WasClosedByClient(id))
                    throw FrameRules.Broken($"a Headers frame on stream {id}, which is closed");
                return;
            }
            // RFC 9113 §5.1, "half-closed (remote)"; §8.1: trailers end the request.
            if (stream.IsRequestOver || !areTrailers || !_block.EndsStream || _block.DependsOnItself || !stream.TryCount(0, isLast: true))
                _streams.Refuse(stream, stream.IsRequestOver ? ErrorCode.StreamClosed : ErrorCode.ProtocolError);
            else
                stream.Receive([], isLast: true);
        }
    }

    /// <summary>Whether the client itself ended, cancelled or skipped a stream that is not open. Frames may still be in flight only on a
    /// stream that the server has reset (RFC 9113 §5.1, "closed"). The caller holds the writer's lock.</summary>
    /// <remarks>To avoid a list of closed streams, every id up to the highest one that the server reset is treated as reset by the server,
    /// except the stream that the client cancelled last.</remarks>
    private bool WasClosedByClient(int id) => id <= _lastStreamId && (id > _writer.HighestReset || id == _lastCancelled);

    /// <summary>Priorities have no effect, but their frames must be well-formed (RFC 9113 §6.3).</summary>
    private void TakePriority(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        FrameRules.RequireStream(frame, isStream: true);
        FrameRules.RequireLength(payload, FrameRules.PriorityBytes);
        if (!FrameRules.DependsOnItself(frame, payload))
            return;
        lock (_writer.Gate)
        {
            if (_streams.TryGet(frame.StreamId, out Http2Stream? stream))
                _streams.Refuse(stream, ErrorCode.ProtocolError);
            else
                _writer.WriteReset(frame.StreamId, ErrorCode.ProtocolError);
        }
    }

    private void TakeReset(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        FrameRules.RequireLength(payload, sizeof(int));
        FrameRules.RequireStream(frame, isStream: true);
        // Compat: like grpc-go, accept RST_STREAM for a stream that was never opened, although RFC 9113 §6.4 requires an error. Clients in
        // C, Python and other languages send it when a call's deadline passes before its headers are sent.
        _lastCancelled = frame.StreamId;
        Http2Stream? stream;
        lock (_writer.Gate)
        {
            if (!_streams.TryGet(frame.StreamId, out stream))
                return;
            _streams.Abandon(stream);
        }
        stream.Cancel();
    }

    private void TakeSettings(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        FrameRules.RequireStream(frame, isStream: false);
        if (frame.Has(FrameFlags.Ack))
        {
            FrameRules.RequireLength(payload, 0);
            return;
        }
        ClientSettings settings = ClientSettings.Read(payload);
        lock (_writer.Gate)
        {
            if (settings.StreamWindowBytes is { } bytes && bytes != _writer.StreamWindowBytes)
                CountResizing();
            _writer.Apply(settings, _streams.All);
        }
        _hasSettings = true;
    }

    private void CountResizing()
    {
        if (_clock.GetElapsedTime(_resizedSince) >= TimeSpan.FromSeconds(1))
            (_resized, _resizedSince) = (0, _clock.GetTimestamp());
        if (_resized > MaxResizedPerSecond)
            throw new ConnectionError(ErrorCode.EnhanceYourCalm, "the client changes the window of its streams too often");
        _resized += _streams.Count;
    }

    private void TakePing(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        FrameRules.RequireStream(frame, isStream: false);
        FrameRules.RequireLength(payload, sizeof(long));
        if (frame.Has(FrameFlags.Ack))
        {
            _notice.PingAcknowledged(payload);
            return;
        }
        lock (_writer.Gate)
        {
            if (!_pings.Allow(_streams.Count > 0, _writer.HasSentAnswers))
                throw new ConnectionError(ErrorCode.EnhanceYourCalm, "too_many_pings"); // Clients in Go compare the text.
            _writer.HasSentAnswers = false;
            _writer.WritePing(payload, FrameFlags.Ack);
        }
    }

    private void TakeWindowUpdate(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        FrameRules.RequireLength(payload, sizeof(int));
        int bytes = BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue;
        if (frame.StreamId > 0)
            RequireKnown(frame);
        lock (_writer.Gate)
        {
            if (frame.StreamId == 0)
                _writer.OpenWindow(bytes > 0 ? bytes : throw FrameRules.Broken("a WINDOW_UPDATE frame of 0 bytes")); // RFC 9113 §6.9.
            else if (_streams.TryGet(frame.StreamId, out Http2Stream? stream))
                OpenWindow(stream, bytes);
        }
    }

    private void OpenWindow(Http2Stream stream, int bytes)
    {
        // RFC 9113 §6.9; §6.9.1.
        if (bytes == 0 || !stream.SendWindow.Open(bytes))
            _streams.Refuse(stream, bytes == 0 ? ErrorCode.ProtocolError : ErrorCode.FlowControlError);
        else if (stream.IsBlocked)
            _writer.Pump(stream);
    }

    /// <summary>Frames other than HEADERS need a stream that was opened, though it may be over (RFC 9113 §5.1, "idle").</summary>
    private void RequireKnown(in FrameHeader frame)
    {
        FrameRules.RequireStream(frame, isStream: true);
        // A closing connection ignores streams that are opened after its GOAWAY.
        if (frame.StreamId > _lastStreamId && !_isClosing)
            throw FrameRules.Broken($"a {frame.Type} frame on a stream that was never opened");
    }

    private void Close()
    {
        lock (_writer.Gate)
        {
            if (_isClosing || _isOver)
                return;
            _isClosing = true;
            _writer.WriteGoAway(_lastStreamId, ErrorCode.NoError, "");
            if (_streams.Count == 0)
                Stop();
        }
        _writer.OnBatchEnd();
    }

    /// <summary>Stops reading when the last stream of a closing connection ends. The caller holds the writer's lock.</summary>
    private void OnIdle()
    {
        if (_isClosing)
            Stop();
    }

    /// <summary>Ends the reading loop.</summary>
    private void Stop()
    {
        _isOver = true;
        _input.CancelPendingRead();
    }

    private void Abort(string reason)
    {
        _log.Closed(reason);
        _abort();
    }

    private void SendKeepAlivePing()
    {
        lock (_writer.Gate)
            _writer.WritePing(stackalloc byte[sizeof(long)], FrameFlags.None);
        _writer.OnBatchEnd();
    }

    /// <summary>Sends the remaining output, and aborts the connection if the client does not read it in time.</summary>
    private async ValueTask EndAsync()
    {
        Task ending = _writer.CompleteAsync();
        try
        {
            await ending.WaitAsync(_limits.FarewellTimeout, _clock);
        }
        catch (TimeoutException)
        {
            Abort($"it did not read the last answers within {_limits.FarewellTimeout.TotalSeconds} s");
            await ending;
        }
    }

    /// <summary>Sends the remaining output and gives the client time to read it. Closing a socket with unread input resets the connection,
    /// and the client's system then discards that output.</summary>
    private async ValueTask LingerAsync()
    {
        _writer.OnBatchEnd();
        using var timeout = new CancellationTokenSource(s_linger, _clock);
        try
        {
            ReadResult result;
            do
            {
                result = await _input.ReadAsync(timeout.Token);
                _input.AdvanceTo(result.Buffer.End);
            }
            while (!result.IsCompleted);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The time is over, or the client has closed the connection.
        }
    }
}
