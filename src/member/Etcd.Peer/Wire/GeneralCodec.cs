using System.Buffers;
using System.Buffers.Binary;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Etcd.Peer.Wire;

/// <summary>The <c>message</c> stream (docs/formats/peer.md#message-stream).</summary>
/// <remarks><code>
/// 8 bytes, big-endian: length | raftpb.Message | 8 bytes: length | raftpb.Message | …
/// </code></remarks>
internal sealed class GeneralEncoder(WireDialect dialect) : IStreamEncoder
{
    public int Encode(Message message, IBufferWriter<byte> output) => WriteFrame(message, dialect, output);

    /// <summary>One message with its length in front.</summary>
    public static int WriteFrame(Message message, WireDialect dialect, IBufferWriter<byte> output)
    {
        int size = MessageCodec.Size(message, dialect);
        int frameBytes = sizeof(ulong) + size;
        Span<byte> frame = output.GetSpan(frameBytes)[..frameBytes];
        BinaryPrimitives.WriteUInt64BigEndian(frame, (ulong)size);
        var writer = new WireWriter(frame[sizeof(ulong)..]);
        MessageCodec.Write(message, dialect, ref writer);
        output.Advance(frameBytes);
        return frameBytes;
    }
}

/// <inheritdoc cref="GeneralEncoder"/>
internal sealed class GeneralDecoder(FrameReader input) : IStreamDecoder
{
    /// <summary>etcd's limit for one message.</summary>
    public const int MaxMessageBytes = 512 * 1024 * 1024;

    public async ValueTask<ReceivedMessage?> ReadAsync(CancellationToken cancellationToken)
    {
        if (!await input.TryFillAsync(sizeof(ulong), cancellationToken))
            return null;
        return await ReadFrameAsync(input, MaxMessageBytes, cancellationToken);
    }

    /// <summary>One message with its length in front.</summary>
    public static async ValueTask<ReceivedMessage> ReadFrameAsync(FrameReader input, int maxMessageBytes, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> bytes = await input.ReadBlockAsync(maxMessageBytes, cancellationToken);
        return new ReceivedMessage(MessageCodec.Read(bytes), sizeof(ulong) + bytes.Length);
    }
}
