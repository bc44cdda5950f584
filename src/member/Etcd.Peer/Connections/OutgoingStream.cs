using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Threading;
using Etcd.Peer.Wire;
using Etcd.Protocol.Raft;
using Etcd.Server.Peers;

namespace Etcd.Peer.Connections;

/// <summary>What became of a message that was to be sent.</summary>
internal enum QueueOutcome
{
    Queued,

    /// <summary>The peer does not keep up.</summary>
    Full,

    /// <summary>There is no connection of this kind now.</summary>
    Closed,
}

/// <summary>One of the two streams to a member: a bounded queue, and the connection that empties it.</summary>
/// <remarks>The member dials, we answer with a response that never ends (docs/formats/peer.md#opening-a-stream). A newer connection takes
/// the place of an older one. <see cref="TrySend"/> is for any thread and never waits; each connection is written by one loop.
/// That loop writes a small batch on the thread that has queued it, and everything more in the pool.</remarks>
internal sealed class OutgoingStream : IDisposable
{
    private const int QueueMessages = 4096;
    private const int FlushMessages = 2048;
    private const int FlushBytes = 64 * 1024;
    // One message may be much larger than the rest; its memory is not kept.
    private const int KeptBufferBytes = 2 * 1024 * 1024;

    private readonly ConcurrentQueue<Message> _queue = new();
    private readonly WakeSignal _queued = new();
    private readonly MessageAllowance _allowance;
    private readonly CancellationTokenSource _stopping = new();
    private readonly StreamKind _kind;
    private readonly ulong _peerId;
    private readonly string _peer;
    private readonly PeerStatus _status;
    private readonly NetworkContext _context;
    private readonly Counter _sentBytes;
    private Connection? _current;

    public OutgoingStream(StreamKind kind, ulong peerId, PeerStatus status, NetworkContext context)
    {
        (_kind, _peerId, _peer, _status, _context) = (kind, peerId, NetworkContext.Hex(peerId), status, context);
        _allowance = new MessageAllowance(QueueMessages, () => context.Member.MaxQueueBytes);
        _sentBytes = context.Metrics.SentBytes.With(_peer);
        _context.Log.Info("started stream writer with remote peer", ("local-member-id", context.LocalId), ("remote-peer-id", _peer));
    }

    /// <summary>Whether the member has this stream open.</summary>
    public bool IsConnected => Volatile.Read(ref _current) is not null;

    private string Name => StreamKinds.Name(_kind);

    public QueueOutcome TrySend(Message message)
    {
        if (!IsConnected)
            return QueueOutcome.Closed;
        if (!_allowance.TryTake(message))
            return QueueOutcome.Full;
        _queue.Enqueue(message);
        _queued.SetAtBatchEnd();
        return QueueOutcome.Queued;
    }

    /// <summary>Writes messages to a connection that the member opened, until it breaks, a newer one comes or this one is disposed.</summary>
    /// <param name="output">The body of the response.</param>
    /// <param name="dialect">How that member writes messages itself.</param>
    /// <param name="gone">The member closed its end.</param>
    /// <returns>True if the response may end in order; false if the connection is broken.</returns>
    public async Task<bool> ServeAsync(PipeWriter output, WireDialect dialect, CancellationToken gone)
    {
        using var connection = new Connection(output, _context.Clock.GetTimestamp(), CancellationTokenSource.CreateLinkedTokenSource(gone, _stopping.Token));
        if (Interlocked.Exchange(ref _current, connection) is { } previous)
            await ReplaceAsync(previous);
        if (_stopping.IsCancellationRequested)
        {
            Interlocked.CompareExchange(ref _current, null, connection);
            connection.Ended.SetResult();
            return true;
        }
        _status.Activate();
        _context.Log.Info("set message encoder", ("from", _context.LocalId), ("to", _peer), ("stream-type", Name));
        _context.Log.Info("established TCP streaming connection with remote peer", Fields());
        IStreamEncoder encoder = _kind == StreamKind.Append ? new AppendEncoder(dialect) : new GeneralEncoder(dialect);
        string? failure = null;
        // Go's etcd takes a third of the timeout. This is 1.5 s by default, which can be aligned.
        TimeSpan beat = _context.Options.ReadTimeout * 3 / 10;
        await using (_context.Clock.CreateAlignedTimer(static stream => ((OutgoingStream)stream!).TrySend(LinkHeartbeat.Message), this, beat))
        {
            try
            {
                await WriteAllAsync(connection, encoder);
            }
            catch (OperationCanceledException)
            {
                failure = gone.IsCancellationRequested ? "the remote peer closed the connection" : connection.IsBroken ? "the network was interrupted" : "i/o timeout";
            }
            catch (Exception e) when (e is IOException or InvalidOperationException)
            {
                failure = e.Message; // InvalidOperationException: Kestrel has ended the response meanwhile.
            }
        }
        bool isOver = _stopping.IsCancellationRequested || connection.IsReplaced;
        if (!isOver)
            Lose(failure);
        Interlocked.CompareExchange(ref _current, null, connection);
        connection.Ended.SetResult();
        return isOver && !gone.IsCancellationRequested;
    }

    /// <summary>Cuts a connection that was there before the member fell silent, now that it is heard again.</summary>
    /// <remarks>After a network was interrupted, TCP tries an old connection again only after up to two minutes, and Go's members from 3.5 on
    /// wait for it without a limit. Cut off, they dial at once.</remarks>
    /// <param name="timestamp">When it fell silent.</param>
    public void BreakOlderThan(long timestamp)
    {
        if (Volatile.Read(ref _current) is { } connection && connection.Began < timestamp)
            connection.Break();
    }

    public void Dispose()
    {
        // Not disposed itself: a connection that comes at this moment may still link to it.
        _stopping.Cancel();
        _context.Log.Info("stopped TCP streaming connection with remote peer", ("stream-writer-type", Name), ("remote-peer-id", _peer));
    }

    private async Task ReplaceAsync(Connection previous)
    {
        previous.Replace();
        await previous.Ended.Task;
        _context.Member.ReportUnreachable(_peerId); // What was written to it may not have arrived.
        _context.Log.Warn("closed TCP streaming connection with remote peer", ("stream-writer-type", Name), ("local-member-id", _context.LocalId), ("remote-peer-id", _peer));
    }

    private async Task WriteAllAsync(Connection connection, IStreamEncoder encoder)
    {
        CancellationToken ended = connection.Cancel.Token;
        await using CancellationTokenRegistration ending = ended.UnsafeRegister(static queued => ((WakeSignal)queued!).Set(), _queued);
        // Kestrel makes a chunk of each of its blocks of 4 KB, but a single one of what it is given whole; the other end reads by chunks.
        var batch = new ArrayBufferWriter<byte>(FlushBytes);
        while (true)
        {
            bool isIdle = _queue.IsEmpty;
            if (isIdle)
                await _queued.WaitAsync();
            if (!isIdle || _allowance.Bytes > FlushBytes)
                await Task.Yield();
            ended.ThrowIfCancellationRequested();
            for (int i = 0; i < FlushMessages && batch.WrittenCount < FlushBytes && _queue.TryDequeue(out Message? message); i++)
            {
                _allowance.Release(message);
                if (!_context.Member.IsOutdated(message))
                    encoder.Encode(message, batch);
            }
            if (batch.WrittenCount > 0)
                await WriteAsync(connection, batch.WrittenMemory);
            batch.ResetWrittenCount();
            if (batch.Capacity > KeptBufferBytes)
                batch = new ArrayBufferWriter<byte>(FlushBytes);
        }
    }

    private async ValueTask WriteAsync(Connection connection, ReadOnlyMemory<byte> batch)
    {
        ValueTask<FlushResult> write = connection.Output.WriteAsync(batch, connection.Cancel.Token);
        if (!write.IsCompletedSuccessfully)
            connection.Cancel.CancelAfter(_context.Options.WriteTimeout);
        FlushResult result = await write;
        connection.Cancel.CancelAfter(Timeout.InfiniteTimeSpan);
        if (result.IsCompleted || result.IsCanceled)
            throw new IOException("the connection was closed");
        _sentBytes.Add(batch.Length);
    }

    /// <summary>What was written may not have arrived, and what waits is too old by the time of the next connection.</summary>
    private void Lose(string? failure)
    {
        _status.Deactivate("write", Name, failure ?? "EOF");
        _context.Log.Warn("lost TCP streaming connection with remote peer", Fields());
        _context.Metrics.SentFailures.With(_peer).Increment();
        for (int waiting = _queue.Count; waiting > 0 && _queue.TryDequeue(out Message? message); waiting--)
            _allowance.Release(message);
        _context.Member.ReportUnreachable(_peerId);
    }

    private LogField[] Fields() =>
        [("stream-writer-type", Name), ("local-member-id", _context.LocalId), ("remote-peer-id", _peer)];

    /// <summary>One response that carries the stream.</summary>
    /// <param name="output">Its body.</param>
    /// <param name="began">Timestamp.</param>
    /// <param name="cancel">Ends the writing loop: the connection is gone, stuck, replaced or not wanted any more.</param>
    private sealed class Connection(PipeWriter output, long began, CancellationTokenSource cancel) : IDisposable
    {
        private volatile bool _isReplaced;
        private volatile bool _isBroken;

        public PipeWriter Output => output;

        public long Began => began;

        public CancellationTokenSource Cancel => cancel;

        /// <summary>The writing loop is over.</summary>
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsReplaced => _isReplaced;

        public bool IsBroken => _isBroken;

        public void Replace()
        {
            _isReplaced = true;
            End();
        }

        public void Break()
        {
            _isBroken = true;
            End();
        }

        public void Dispose() => cancel.Dispose();

        private void End()
        {
            try
            {
                cancel.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // It ended by itself at the same moment.
            }
        }
    }
}
