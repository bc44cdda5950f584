using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Etcd.Wal.Snapshots;

/// <summary>A .snap file: snappb.snapshot {1 crc, 2 data}, where data is a raftpb.Snapshot and crc its CRC-32C.</summary>
internal static class SnapshotFileCodec
{
    private const int CrcField = 1, DataField = 2, SnapshotDataField = 1;

    /// <summary>The file in pieces, so that a large document is never copied.</summary>
    /// <param name="data">Read once at the call, for the checksum, and once more with the result.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(SnapshotMetadata metadata, int dataBytes, IEnumerable<ReadOnlyMemory<byte>> data)
    {
        (IEnumerable<ReadOnlyMemory<byte>> snapshot, int bytes) = EncodeSnapshot(metadata, dataBytes, data);
        uint crc = snapshot.Aggregate(0u, static (crc, piece) => Crc32C.Update(crc, piece.Span));
        return snapshot.Prepend((byte[])[.. Checksum(crc).Span, .. Length(DataField, bytes).Span]);
    }

    /// <summary>With the checksum last, for data that differs each time it is read.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> EncodeInOnePass(
        SnapshotMetadata metadata, int dataBytes, IEnumerable<ReadOnlyMemory<byte>> data)
    {
        (IEnumerable<ReadOnlyMemory<byte>> snapshot, int bytes) = EncodeSnapshot(metadata, dataBytes, data);
        yield return Length(DataField, bytes);
        uint crc = 0;
        foreach (ReadOnlyMemory<byte> piece in snapshot)
        {
            crc = Crc32C.Update(crc, piece.Span);
            yield return piece;
        }
        yield return Checksum(crc);
    }

    /// <summary>The start of the data in the start of a file; empty unless <see cref="EncodeInOnePass"/> made it.</summary>
    public static ReadOnlySpan<byte> DataAfterOnePass(ReadOnlySpan<byte> start)
    {
        foreach (int field in (ReadOnlySpan<int>)[DataField, SnapshotDataField])
        {
            if (!start.StartsWith(Length(field, 0).Span[0]))
                return [];
            start = start[(start[1..].IndexOfAnyInRange((byte)0, (byte)0x7F) + 2)..];
        }
        return start;
    }

    /// <exception cref="CorruptException">The file is damaged; the reason begins with etcd's text.</exception>
    public static Snapshot Read(string path, ReadOnlyMemory<byte> file)
    {
        if (file.IsEmpty)
            throw new CorruptException(path, -1, "snap: empty snapshot");
        try
        {
            (uint crc, ReadOnlyMemory<byte> data) = ReadEnvelope(file);
            // Compat: etcd calls a snapshot empty also if its checksum is 0.
            if (data.IsEmpty || crc == 0)
                throw new CorruptException(path, -1, "snap: empty snapshot");
            uint computed = Crc32C.Compute(data.Span);
            if (computed != crc)
                throw new CorruptException(path, -1, $"snap: crc mismatch: expected {crc:x}, computed {computed:x}");
            return SnapshotCodec.Read(data);
        }
        catch (WireFormatException e)
        {
            throw new CorruptException(path, -1, $"snap: not a snapshot: {e.Message}");
        }
    }

    private static (IEnumerable<ReadOnlyMemory<byte>> Pieces, int Bytes) EncodeSnapshot(
        SnapshotMetadata metadata, int dataBytes, IEnumerable<ReadOnlyMemory<byte>> data)
    {
        ReadOnlyMemory<byte> before = dataBytes > 0 ? Length(SnapshotDataField, dataBytes) : default;
        byte[] after = SnapshotCodec.Encode(new Snapshot(metadata, default));
        return (data.Prepend(before).Append(after), checked(before.Length + dataBytes + after.Length));
    }

    private static ReadOnlyMemory<byte> Length(int field, int bytes)
    {
        byte[] encoded = new byte[WireWriter.BytesFieldSize(field, bytes) - bytes];
        new WireWriter(encoded).WriteLength(field, bytes);
        return encoded;
    }

    private static ReadOnlyMemory<byte> Checksum(uint crc)
    {
        byte[] encoded = new byte[WireWriter.VarintFieldSize(CrcField, crc)];
        new WireWriter(encoded).WriteField(CrcField, crc);
        return encoded;
    }

    private static (uint Crc, ReadOnlyMemory<byte> Data) ReadEnvelope(ReadOnlyMemory<byte> file)
    {
        ulong crc = 0;
        ReadOnlyMemory<byte> data = default;
        var reader = new WireReader(file.Span);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            switch (field)
            {
                case CrcField:
                    crc = reader.ReadVarint(type);
                    break;
                case DataField:
                    data = file[reader.ReadRange(type)];
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }
        return ((uint)crc, data);
    }
}
