using System.Buffers.Binary;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Etcd.Peer.Wire;

/// <summary>The frame of a Snap message around its data, so that the data can be written in pieces.</summary>
/// <remarks><code>
/// Head: u64 BE length | fields 1 to 8 | tag 9, length | tag 1, length      Tail: the snapshot's metadata | fields from 10 on
/// </code></remarks>
internal readonly record struct SnapshotFrame(ReadOnlyMemory<byte> Head, ReadOnlyMemory<byte> Tail)
{
    private const int SnapshotField = 9, DataField = 1, MostHeaderBytes = 16;

    /// <param name="message">With a snapshot that has no data.</param>
    public static SnapshotFrame Around(int dataBytes, Message message, WireDialect dialect)
    {
        byte[] bare = MessageCodec.Encode(message, dialect);
        (int start, int length) = FindSnapshot(bare).GetOffsetAndLength(bare.Length);
        int before = start + length - WireWriter.BytesFieldSize(SnapshotField, length);
        byte[] head = new byte[sizeof(ulong) + before + (2 * MostHeaderBytes)];
        bare.AsSpan(0, before).CopyTo(head.AsSpan(sizeof(ulong)));
        var writer = new WireWriter(head.AsSpan(sizeof(ulong) + before));
        writer.WriteLength(SnapshotField, checked(WireWriter.BytesFieldSize(DataField, dataBytes) + length));
        writer.WriteLength(DataField, dataBytes);
        int headBytes = before + writer.BytesWritten;
        BinaryPrimitives.WriteInt64BigEndian(head, (long)headBytes + dataBytes + bare.Length - start);
        return new SnapshotFrame(head.AsMemory(0, sizeof(ulong) + headBytes), bare.AsMemory(start));
    }

    private static Range FindSnapshot(ReadOnlySpan<byte> message)
    {
        var reader = new WireReader(message);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == SnapshotField)
                return reader.ReadRange(type);
            reader.Skip(type);
        }
        throw new ArgumentException("the message has no snapshot", nameof(message));
    }
}
