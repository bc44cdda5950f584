using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Etcd.Http.Http2.Streams;

/// <summary>A request body that arrives while the request runs.</summary>
/// <remarks>The client may send as much as its window allows. Bytes that the reader has examined open the window again, even if
/// it has not consumed them: it may need more before it can.</remarks>
internal sealed class RequestBody(Http2Stream stream, StreamTable table) : PipeReader
{
    // The window limits its size. Readers continue in the thread pool: the connection's own thread has other requests to read.
    private static readonly PipeOptions s_options = new(readerScheduler: PipeScheduler.ThreadPool, writerScheduler: PipeScheduler.Inline, pauseWriterThreshold: 0, minimumSegmentSize: 1024, useSynchronizationContext: false);

    private readonly Pipe _pipe = new(s_options);
    private ReadOnlySequence<byte> _buffer;
    // Bytes at the beginning of the buffer that were examined in an earlier read, and not consumed.
    private long _examinedBytes;
    private bool _isOver;
    // Received and not consumed; negative once the reader has completed.
    private long _keptBytes;

    public Http2Stream Stream => stream;

    /// <summary>Longest wait for the next part of the body; infinite if the client may pause for any time.</summary>
    public TimeSpan Patience { get; set; } = Timeout.InfiniteTimeSpan;

    /// <summary>Under the connection's gate, as <see cref="Break"/>.</summary>
    public void Receive(ReadOnlySpan<byte> data, bool isLast)
    {
        if (_isOver)
            return;
        Count(data.Length);
        data.CopyTo(_pipe.Writer.GetSpan(data.Length));
        _pipe.Writer.Advance(data.Length);
        _ = _pipe.Writer.FlushAsync(); // Never waits: it has no threshold.
        if (isLast)
            EndWith(null);
    }

    /// <summary>The client will not send the rest.</summary>
    public void Break() => EndWith(new IOException("the client ended the request early"));

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        ValueTask<ReadResult> reading = _pipe.Reader.ReadAsync(cancellationToken);
        return reading.IsCompletedSuccessfully ? ValueTask.FromResult(Remember(reading.Result)) : AwaitAsync(reading);
    }

    public override bool TryRead(out ReadResult result)
    {
        bool hasRead = _pipe.Reader.TryRead(out result);
        if (hasRead)
            Remember(result);
        return hasRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        long seen = _buffer.Slice(0, examined).Length;
        int more = (int)Math.Max(seen - _examinedBytes, 0);
        long taken = _buffer.Slice(0, consumed).Length;
        _examinedBytes = Math.Max(seen, _examinedBytes) - taken;
        Count(-taken);
        _buffer = default;
        _pipe.Reader.AdvanceTo(consumed, examined);
        if (more > 0)
            table.ReturnCredit(stream, more);
    }

    public override void CancelPendingRead() => _pipe.Reader.CancelPendingRead();

    public override void Complete(Exception? exception = null)
    {
        _pipe.Reader.Complete(exception);
        table.Memory.Add(-Math.Max(Interlocked.Exchange(ref _keptBytes, long.MinValue / 2), 0));
    }

    private void Count(long bytes)
    {
        if (bytes != 0 && Interlocked.Add(ref _keptBytes, bytes) >= 0)
            table.Memory.Add(bytes);
    }

    private ReadResult Remember(ReadResult result)
    {
        _buffer = result.Buffer;
        return result;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> AwaitAsync(ValueTask<ReadResult> reading)
    {
        if (Patience == Timeout.InfiniteTimeSpan)
            return Remember(await reading);
        try
        {
            return Remember(await reading.AsTask().WaitAsync(Patience));
        }
        catch (TimeoutException late)
        {
            throw new IOException("the client stopped sending its request", late);
        }
    }

    private void EndWith(Exception? problem)
    {
        if (_isOver)
            return;
        _isOver = true;
        _pipe.Writer.Complete(problem);
    }
}
