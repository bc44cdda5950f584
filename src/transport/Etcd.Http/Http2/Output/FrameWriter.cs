using System.Buffers.Binary;
using System.Text;
using Etcd.Foundation;
using Etcd.Foundation.Threading;
using Etcd.Http.Blocks;
using Etcd.Http.Http2.Frames;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;

namespace Etcd.Http.Http2.Output;

/// <summary>The sending half of a connection: puts the frames of all streams into one queue, as far as the client's windows allow.</summary>
/// <remarks>Everything here that touches a frame needs <see cref="Gate"/>, which is also the lock of the connection's streams. Bytes are sent
/// outside of it, by one thread at a time; frames that others write meanwhile leave with the next send.</remarks>
/// <param name="closed">Called, under the gate, when a stream's answer has been written to its end.</param>
internal sealed class FrameWriter(IByteSink sink, ConnectionMemory memory, Action<Http2Stream> closed) : IBatchEnd, IThreadPoolWorkItem
{
    /// <summary>Bytes that may wait to be sent. With more, streams hold their data back, and the client's next frames are not read.</summary>
    private const int MaxWaitingBytes = 256 * 1024;

    /// <summary>Data that may wait on every connection, about one block. A longer queue needs room in the backlog.</summary>
    private const int ShortQueueBytes = 14 * 1024;

    private const int FewBlocked = 4;

    /// <summary>A stream that is held back, with its own block: its call may have ended, and then nothing else counts it.</summary>
    private const int BlockedStreamBytes = 2048;

    /// <summary>Smaller pieces are copied, larger ones sent from where they are.</summary>
    private const int MaxCopiedBytes = Http2Stream.OwnBlockBytes;

    private readonly HeaderEncoder _encoder = new();
    // Streams that wait for the connection, in the order of their turns, and those that wait for their own window, which need no turn.
    // A stream that ends is taken out: its object may serve another request.
    private readonly LinkedList<Http2Stream> _blocked = new(), _stalled = new();
    private BlockChain _waiting;
    private int _waitingBytes;
    private FlowWindow _window = new(FlowWindow.InitialBytes);
    private TaskCompletionSource? _progress;
    private bool _isFlushComing;
    private bool _isSending;
    private bool _isOver;

    public Lock Gate { get; } = new();

    /// <summary>A part of an answer was written since this was last set to false.</summary>
    public bool HasSentAnswers { get; set; }

    /// <summary>Bytes that each new stream may send at first.</summary>
    public int StreamWindowBytes { get; private set; } = FlowWindow.InitialBytes;

    /// <summary>The client does not read its answers. Needs no gate.</summary>
    public bool IsCongested => Volatile.Read(ref _waitingBytes) > MaxWaitingBytes;

    /// <summary>Far more waits than data can cause: no window limits headers. Needs no gate.</summary>
    public bool IsFlooded => Volatile.Read(ref _waitingBytes) > 2 * MaxWaitingBytes;

    public void WriteSettings(ReadOnlySpan<(ushort Id, uint Value)> settings)
    {
        Span<byte> payload = WriteFrame(FrameType.Settings, FrameFlags.None, streamId: 0, settings.Length * 6);
        foreach ((ushort id, uint value) in settings)
        {
            BinaryPrimitives.WriteUInt16BigEndian(payload, id);
            BinaryPrimitives.WriteUInt32BigEndian(payload[2..], value);
            payload = payload[6..];
        }
    }

    /// <summary>Applies the client's settings and acknowledges them.</summary>
    public void Apply(in ClientSettings settings, IEnumerable<Http2Stream> streams)
    {
        // Before any frame that relies on them: clients count by their old windows until they receive this one (RFC 9113 §6.5.3).
        WriteFrame(FrameType.Settings, FrameFlags.Ack, streamId: 0, 0);
        if (settings.HeaderTableBytes is { } tableBytes)
            _encoder.LimitTable(tableBytes);
        if (settings.StreamWindowBytes is { } windowBytes && windowBytes != StreamWindowBytes)
        {
            int change = windowBytes - StreamWindowBytes;
            StreamWindowBytes = windowBytes;
            foreach (Http2Stream stream in streams)
            {
                // RFC 9113 §6.9.2.
                if (!stream.SendWindow.Open(change))
                    throw new ConnectionError(ErrorCode.FlowControlError, "the settings raise a stream's window above 2^31-1");
                if (stream.IsBlocked)
                    HoldBack(stream);
            }
            PumpBlocked();
        }
    }

    public void WritePing(ReadOnlySpan<byte> payload, FrameFlags flags) => payload.CopyTo(WriteFrame(FrameType.Ping, flags, streamId: 0, payload.Length));

    public void WriteGoAway(int lastStreamId, ErrorCode code, string problem)
    {
        Span<byte> payload = WriteFrame(FrameType.GoAway, FrameFlags.None, streamId: 0, 8 + problem.Length);
        BinaryPrimitives.WriteInt32BigEndian(payload, lastStreamId);
        BinaryPrimitives.WriteInt32BigEndian(payload[4..], (int)code);
        Encoding.Latin1.GetBytes(problem, payload[8..]);
    }

    /// <summary>The highest stream that this side has reset; 0 if none.</summary>
    public int HighestReset { get; private set; }

    public void WriteReset(int streamId, ErrorCode code)
    {
        HighestReset = Math.Max(HighestReset, streamId);
        WriteNumber(FrameType.ResetStream, streamId, (int)code);
    }

    public void WriteWindowUpdate(int streamId, int bytes) => WriteNumber(FrameType.WindowUpdate, streamId, bytes);

    /// <summary>The client accepts more bytes on the connection.</summary>
    public void OpenWindow(int bytes)
    {
        // RFC 9113 §6.9.1.
        if (!_window.Open(bytes))
            throw new ConnectionError(ErrorCode.FlowControlError, "a WINDOW_UPDATE frame raises the connection's window above 2^31-1");
        PumpBlocked();
    }

    /// <summary>Writes what a stream has ready: head, data and, if it is ending, its end.</summary>
    /// <returns>False if the client's windows, or too many waiting bytes, hold some of it back. It is written later without another call.</returns>
    public bool Pump(Http2Stream stream)
    {
        Invariant.Holds(Gate.IsHeldByCurrentThread && !stream.IsReset, "frames are written under the gate, and none after a reset");
        if (stream.UnsentHead is { } head)
        {
            stream.UnsentHead = null;
            bool isAll = stream.IsEnding && stream.Unsent.IsEmpty && stream.Trailers is null;
            WriteHeaders(stream.Id, head, isAll);
            if (isAll)
            {
                closed(stream);
                return true;
            }
        }
        bool isEndSent = false;
        while (stream.Unsent.First is { } block)
        {
            int bytes = (int)Math.Min(Math.Min(block.Length, FrameHeader.MaxPayloadBytes), Math.Min(_window.Bytes, stream.SendWindow.Bytes));
            if (block.Length > 0 && (bytes <= 0 || !TryQueueMore()))
            {
                HoldBack(stream);
                return false;
            }
            isEndSent = stream.IsEnding && stream.Trailers is null && bytes == block.Length && block.Next is null;
            WriteData(stream, block, bytes, isEndSent ? FrameFlags.EndStream : FrameFlags.None);
        }
        TakeOut(stream);
        stream.FlushEnded();
        if (!stream.IsEnding)
            return true;
        if (stream.Trailers is { } trailers)
            WriteHeaders(stream.Id, trailers, endsStream: true);
        else if (!isEndSent)
            WriteFrame(FrameType.Data, FrameFlags.EndStream, stream.Id, 0);
        closed(stream);
        return true;
    }

    /// <summary>Whether too many answers of all connections wait for their clients, and several of them for this one.</summary>
    public bool IsBehind => _blocked.Count + _stalled.Count > FewBlocked && !memory.HasRoom;

    /// <summary>Takes a stream out of those that are held back.</summary>
    public void TakeOut(Http2Stream stream)
    {
        if (!stream.IsBlocked)
            return;
        stream.TurnToSend.List!.Remove(stream.TurnToSend);
        memory.Add(-BlockedStreamBytes);
    }

    /// <summary>Whether the caller has to call <see cref="Flush"/> after leaving the gate: no other thread is about to send.</summary>
    public bool ClaimFlush()
    {
        if (_isFlushComing || _isSending || _waiting.IsEmpty)
            return false;
        _isFlushComing = true;
        return true;
    }

    /// <summary>Sends what was written: at the end of this thread's batch or, without a batch, soon, together with what other threads write until
    /// then. Outside of the gate, after <see cref="ClaimFlush"/>.</summary>
    public void Flush()
    {
        if (!WorkBatch.TryPutOff(this))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute() => OnBatchEnd();

    public void OnBatchEnd()
    {
        BlockChain blocks;
        lock (Gate)
        {
            _isFlushComing = false;
            if (_isSending || !TryTake(out blocks))
                return;
            _isSending = true;
        }
        _ = SendAsync(blocks);
    }

    /// <summary>Completes when something was sent, or a cancelled request has ended, after this call.</summary>
    public Task WhenProgressAsync()
    {
        lock (Gate)
            return (_progress ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    /// <summary>Completes the tasks of <see cref="WhenProgressAsync"/>. Under the gate.</summary>
    public void ReportProgress()
    {
        _progress?.SetResult();
        _progress = null;
    }

    /// <summary>Sends what is left. Afterwards nothing touches the sink any more.</summary>
    public async Task CompleteAsync()
    {
        while (true)
        {
            Task progress = WhenProgressAsync();
            OnBatchEnd();
            lock (Gate)
            {
                if (!_isSending)
                {
                    _isOver = true;
                    _waiting.Release();
                    return;
                }
            }
            await progress;
        }
    }

    private async Task SendAsync(BlockChain blocks)
    {
        while (true)
        {
            bool isTaken = false;
            try
            {
                isTaken = await sink.SendAsync(blocks);
            }
            catch (Exception gone) when (gone is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
            {
                // The reading half notices it by itself.
            }
            lock (Gate)
            {
                _isOver |= !isTaken;
                _isSending = false; // Or a full backlog would keep streams waiting for the end of this very send.
                PumpBlocked();
                _isSending = TryTake(out blocks);
                ReportProgress();
                if (!_isSending)
                    return;
            }
        }
    }

    private bool TryQueueMore()
    {
        if ((_isSending || _waitingBytes > 0) && memory.MustWait)
            return false; // The end of that send asks again.
        return _waitingBytes <= ShortQueueBytes || (_waitingBytes <= MaxWaitingBytes && memory.HasRoom);
    }

    private bool TryTake(out BlockChain blocks)
    {
        blocks = _waiting;
        _waiting = default;
        Volatile.Write(ref _waitingBytes, 0);
        if (!_isOver)
            return !blocks.IsEmpty;
        blocks.Release();
        return false;
    }

    /// <summary>Gives the streams that wait for the connection their turns, as long as it takes more.</summary>
    private void PumpBlocked()
    {
        for (int count = _blocked.Count; count > 0 && _window.Bytes > 0 && TryQueueMore(); count--)
        {
            Http2Stream stream = _blocked.First!.Value;
            TakeOut(stream);
            Pump(stream);
        }
    }

    private void HoldBack(Http2Stream stream)
    {
        LinkedList<Http2Stream>? from = stream.TurnToSend.List;
        LinkedList<Http2Stream> to = stream.SendWindow.Bytes > 0 ? _blocked : _stalled;
        if (from == to)
            return;
        from?.Remove(stream.TurnToSend);
        to.AddLast(stream.TurnToSend);
        if (from is null)
            memory.Add(BlockedStreamBytes);
    }

    private void WriteData(Http2Stream stream, Block block, int bytes, FrameFlags flags)
    {
        HasSentAnswers = true;
        _window.Take(bytes);
        stream.SendWindow.Take(bytes);
        var header = new FrameHeader(bytes, FrameType.Data, flags, stream.Id);
        if (bytes > MaxCopiedBytes && bytes == block.Length)
        {
            // Every block of a stream leaves room for the header before its bytes.
            stream.Unsent.RemoveFirst();
            block.Start -= FrameHeader.Size;
            header.Write(block.Bytes.AsSpan(block.Start));
            _waiting.Append(block);
            _waitingBytes += block.Length;
            return;
        }
        if (bytes > 0 || flags != FrameFlags.None)
            block.Content.Span[..bytes].CopyTo(WriteFrame(header));
        block.Start += bytes;
        if (block.Length == 0)
            stream.Unsent.RemoveFirst().Release();
    }

    private void WriteHeaders(int streamId, HeaderList list, bool endsStream)
    {
        HasSentAnswers = true;
        ReadOnlySpan<byte> block = _encoder.Encode(list);
        FrameType type = FrameType.Headers;
        FrameFlags flags = endsStream ? FrameFlags.EndStream : FrameFlags.None;
        while (block.Length > FrameHeader.MaxPayloadBytes)
        {
            block[..FrameHeader.MaxPayloadBytes].CopyTo(WriteFrame(type, flags, streamId, FrameHeader.MaxPayloadBytes));
            block = block[FrameHeader.MaxPayloadBytes..];
            (type, flags) = (FrameType.Continuation, FrameFlags.None);
        }
        block.CopyTo(WriteFrame(type, flags | FrameFlags.EndHeaders, streamId, block.Length));
    }

    private void WriteNumber(FrameType type, int streamId, int number) =>
        BinaryPrimitives.WriteInt32BigEndian(WriteFrame(type, FrameFlags.None, streamId, sizeof(int)), number);

    private Span<byte> WriteFrame(FrameType type, FrameFlags flags, int streamId, int payloadBytes) => WriteFrame(new FrameHeader(payloadBytes, type, flags, streamId));

    /// <returns>Where the payload goes.</returns>
    private Span<byte> WriteFrame(FrameHeader header)
    {
        int bytes = FrameHeader.Size + header.PayloadBytes;
        if (_waiting.Last is not { } block || block.FreeBytes < bytes)
            _waiting.Append(block = memory.RentBlock());
        Span<byte> frame = block.Bytes.AsSpan(block.End, bytes);
        block.End += bytes;
        _waitingBytes += bytes;
        header.Write(frame);
        return frame[FrameHeader.Size..];
    }
}
