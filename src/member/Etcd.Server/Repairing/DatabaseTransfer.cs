using System.Buffers.Binary;
using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Etcd.Server.Repairing;

/// <summary>The stream that carries a member's state to one that is repaired (docs/formats/peer.md#repair). One direction, one
/// use.</summary>
/// <remarks><code>
/// version | revision | 3 lengths | raftpb.Message with the snapshot's metadata | v2 document | database | CRC-32C of all that
/// </code></remarks>
internal sealed class DatabaseTransfer(Stream stream, TimeProvider clock, CancellationToken cancellationToken) : IDisposable
{
    public const int ChunkBytes = 256 * 1024;

    private const long Version = 1;
    private const int HeadBytes = 5 * sizeof(long), MostMessageBytes = 1 << 20;

    private static readonly TimeSpan s_stallLimit = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stall = new(s_stallLimit, clock);
    private uint _crc;

    public async Task WriteHeadAsync(TransferHead head)
    {
        byte[] message = MessageCodec.Encode(
            new Message { Type = MessageType.Snap, Snapshot = new Snapshot(head.Metadata, Data: default) }, WireDialect.Gogo);
        long[] numbers = [Version, head.Revision, message.Length, head.DocumentBytes, head.DatabaseBytes];
        byte[] bytes = new byte[HeadBytes];
        for (int i = 0; i < numbers.Length; i++)
            BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(i * sizeof(long)), numbers[i]);
        await WriteAsync((byte[])[.. bytes, .. message]);
    }

    /// <exception cref="IOException">The stream ends, stalls, or is something else.</exception>
    public async Task<TransferHead> ReadHeadAsync()
    {
        byte[] bytes = new byte[HeadBytes];
        await ReadAsync(bytes);
        long Number(int index) => BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(index * sizeof(long)));
        if (Number(0) != Version || (ulong)Number(2) > MostMessageBytes || (ulong)Number(3) > (ulong)Array.MaxLength || Number(4) <= 0)
            throw new IOException("the response is not a database of a known version");
        byte[] message = new byte[Number(2)];
        await ReadAsync(message);
        try
        {
            SnapshotMetadata metadata =
                MessageCodec.Read(message).Snapshot?.Metadata ?? throw new IOException("the response has no snapshot");
            return new TransferHead(metadata, Number(1), Number(3), Number(4));
        }
        catch (WireFormatException failure)
        {
            throw new IOException($"the response cannot be read: {failure.Message}", failure);
        }
    }

    public Task WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        _crc = Crc32C.Update(_crc, bytes.Span);
        return WithinLimitAsync(token => stream.WriteAsync(bytes, token));
    }

    public async Task ReadAsync(Memory<byte> bytes)
    {
        for (int done = 0; done < bytes.Length; done += ChunkBytes)
            await WithinLimitAsync(token => stream.ReadExactlyAsync(bytes.Slice(done, Math.Min(ChunkBytes, bytes.Length - done)), token));
        _crc = Crc32C.Update(_crc, bytes.Span);
    }

    public Task WriteEndAsync()
    {
        byte[] crc = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(crc, _crc);
        return WriteAsync(crc);
    }

    /// <exception cref="IOException">Bytes have changed on the way.</exception>
    public async Task ReadEndAsync()
    {
        uint wanted = _crc;
        byte[] crc = new byte[sizeof(uint)];
        await ReadAsync(crc);
        if (BinaryPrimitives.ReadUInt32BigEndian(crc) != wanted)
            throw new IOException("the database was damaged on its way");
    }

    public void Dispose() => _stall.Dispose();

    private async Task WithinLimitAsync(Func<CancellationToken, ValueTask> transfer)
    {
        _stall.CancelAfter(s_stallLimit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(_stall.Token, cancellationToken);
        try
        {
            await transfer(either.Token);
        }
        catch (OperationCanceledException stalled) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"the transfer made no progress for {s_stallLimit.TotalSeconds} s", stalled);
        }
    }
}

/// <param name="Revision">Of the key space in the database.</param>
internal sealed record TransferHead(SnapshotMetadata Metadata, long Revision, long DocumentBytes, long DatabaseBytes);
