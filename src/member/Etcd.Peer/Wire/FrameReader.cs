using System.Buffers.Binary;
using Etcd.Foundation.Files;

namespace Etcd.Peer.Wire;

/// <summary>Cuts a byte stream into pieces without copying them.</summary>
/// <remarks>Pieces are slices of blocks that are never written again, so they may be kept for ever: the entries of a
/// message go from here into the log. A piece is only given memory for what really arrived, whatever length it claims. One reader at
/// a time.</remarks>
/// <param name="stream">Not disposed here.</param>
/// <param name="idleLimit">A read that waits longer fails.</param>
/// <param name="stopping">Ends a waiting read.</param>
internal sealed class FrameReader(Stream stream, TimeSpan idleLimit, CancellationToken stopping) : IDisposable
{
    /// <summary>Small enough to stay out of the large object heap.</summary>
    private const int BlockBytes = 32 * 1024;

    /// <summary>Claimed lengths up to here are believed and get their block at once; a message of raft is about 1 MiB at most.</summary>
    private const int BelievedBytes = 2 * 1024 * 1024;

    private readonly CancellationTokenSource _cancel = CancellationTokenSource.CreateLinkedTokenSource(stopping);
    private byte[] _block = [];
    private int _start;
    private int _end;
    private long _armedAt = long.MinValue / 2;

    private int Available => _end - _start;

    /// <summary>Waits until <paramref name="count"/> bytes can be taken.</summary>
    /// <returns>False if the stream ended before the first of them.</returns>
    /// <exception cref="PeerProtocolException">It ended after some of them.</exception>
    /// <exception cref="PeerSilentException">It was silent for too long.</exception>
    public async ValueTask<bool> TryFillAsync(int count, CancellationToken cancellationToken)
    {
        while (Available < count)
        {
            if (_end == _block.Length || _block.Length - _start < Math.Min(count, BelievedBytes))
                MakeRoom(count);
            int read = await ReadSomeAsync(_block.AsMemory(_end), cancellationToken);
            if (read == 0 && Available == 0)
                return false;
            if (read == 0)
                throw new PeerProtocolException("unexpected EOF");
            _end += read;
        }
        return true;
    }

    /// <summary>Takes bytes that <see cref="TryFillAsync"/> has waited for.</summary>
    public ReadOnlyMemory<byte> Take(int count)
    {
        ReadOnlyMemory<byte> piece = _block.AsMemory(_start, count);
        _start += count;
        return piece;
    }

    /// <summary>The number that <see cref="ReadNumberAsync"/> would read, which stays to be read.</summary>
    public async ValueTask<ulong> PeekNumberAsync(CancellationToken cancellationToken)
    {
        await FillAsync(sizeof(ulong), cancellationToken);
        return BinaryPrimitives.ReadUInt64BigEndian(_block.AsSpan(_start));
    }

    /// <summary>Reads a number of 8 bytes, big-endian.</summary>
    public async ValueTask<ulong> ReadNumberAsync(CancellationToken cancellationToken)
    {
        await FillAsync(sizeof(ulong), cancellationToken);
        return BinaryPrimitives.ReadUInt64BigEndian(Take(sizeof(ulong)).Span);
    }

    /// <summary>Reads a length of 8 bytes, big-endian, and as many bytes.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ReadBlockAsync(int maxBytes, CancellationToken cancellationToken)
    {
        ulong length = await ReadNumberAsync(cancellationToken);
        if (length > (ulong)maxBytes)
            throw new PeerProtocolException("rafthttp: error limit exceeded");
        await FillAsync((int)length, cancellationToken);
        return Take((int)length);
    }

    /// <summary>As <see cref="ReadBlockAsync"/>, if all of it is here already.</summary>
    public bool TryTakeBlock(out ReadOnlyMemory<byte> block)
    {
        block = default;
        if (Available < sizeof(ulong))
            return false;
        ulong length = BinaryPrimitives.ReadUInt64BigEndian(_block.AsSpan(_start));
        if (length > (ulong)(Available - sizeof(ulong)))
            return false;
        _start += sizeof(ulong);
        block = Take((int)length);
        return true;
    }

    /// <summary>Everything from here to the end, as a stream. Nothing else may be read any more.</summary>
    public Stream Remainder() => new RemainderStream(this);

    public void Dispose() => _cancel.Dispose();

    private async ValueTask FillAsync(int count, CancellationToken cancellationToken)
    {
        if (count > 0 && !await TryFillAsync(count, cancellationToken))
            throw new PeerProtocolException("unexpected EOF");
    }

    private void MakeRoom(int count)
    {
        // Halves of the claimed length, so that the block before the last is half as large, not nearly as large.
        int believed = count;
        while (believed > Math.Max(BelievedBytes, 2L * Available))
            believed -= believed / 2;
        var block = new byte[Math.Max(believed, Math.Clamp(count, BlockBytes, BelievedBytes))];
        _block.AsSpan(_start, Available).CopyTo(block);
        (_block, _end, _start) = (block, Available, 0);
    }

    private async ValueTask<int> ReadSomeAsync(Memory<byte> destination, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        // Not at each read: setting a timer costs more than most reads.
        long now = Environment.TickCount64;
        if (now - _armedAt > idleLimit.TotalMilliseconds / 8)
        {
            _cancel.CancelAfter(idleLimit);
            _armedAt = now;
        }
        try
        {
            return await stream.ReadAsync(destination, _cancel.Token);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested && _cancel.IsCancellationRequested)
        {
            throw new PeerSilentException();
        }
    }

    /// <summary>What was read ahead, then the stream.</summary>
    private sealed class RemainderStream(FrameReader reader) : SequentialStream
    {
        public override bool CanRead => true;

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int ahead = Math.Min(reader.Available, buffer.Length);
            if (ahead == 0)
                return await reader.ReadSomeAsync(buffer, cancellationToken);
            reader.Take(ahead).CopyTo(buffer);
            return ahead;
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
    }
}
