using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Etcd.Http.Blocks;

namespace Etcd.Http;

/// <summary>The input of an HTTP/1.1 connection on its way to Kestrel, which turns headers into strings as they arrive and keeps them. Counts the
/// longest head for the connection.</summary>
/// <param name="maxHeadBytes">More than this is the rest of a body that nobody wanted.</param>
internal sealed class HeadCounter(IDuplexPipe transport, ConnectionMemory memory, int maxHeadBytes) : PipeReader, IDuplexPipe
{
    /// <summary>Part of what every connection takes.</summary>
    private const int UsualBytes = 2048;

    /// <summary>As text, with the objects of short fields.</summary>
    private const int Copies = 3;

    private readonly PipeReader _input = transport.Input;
    private ReadOnlySequence<byte> _buffer;
    private long _headBytes, _longestBytes = UsualBytes;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    /// <summary>A handler runs, so what is read is a body.</summary>
    public bool IsInRequest
    {
        get;
        set => (field, _headBytes) = (value, 0);
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        _buffer = default;
        ValueTask<ReadResult> reading = _input.ReadAsync(cancellationToken);
        return IsInRequest ? reading : RememberAsync(reading);
    }

    public override bool TryRead(out ReadResult result)
    {
        _buffer = default;
        return _input.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!_buffer.IsEmpty)
            _headBytes = Math.Min(_headBytes + _buffer.Slice(0, consumed).Length, maxHeadBytes);
        if (_headBytes > _longestBytes)
        {
            memory.Add(Copies * (_headBytes - _longestBytes));
            _longestBytes = _headBytes;
        }
        _buffer = default;
        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> RememberAsync(ValueTask<ReadResult> reading)
    {
        ReadResult read = await reading;
        _buffer = read.Buffer;
        return read;
    }
}
