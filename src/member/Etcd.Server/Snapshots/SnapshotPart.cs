using System.Buffers.Binary;
using System.IO.Compression;
using Etcd.Foundation;

namespace Etcd.Server.Snapshots;

/// <summary>A piece of a snapshot's database on its way between two of our members (docs/formats/peer.md#snapshots-in-parts).</summary>
/// <remarks><code>
/// u32 version | u64 transfer | u64 index | u64 database bytes | u64 offset | u32 bytes | u32 CRC-32C | zstd frame      all big-endian
/// </code></remarks>
/// <param name="TransferId">Two copies of the state at one index may differ in their bytes, so each has an id of its own.</param>
/// <param name="Index">Of the snapshot.</param>
/// <param name="Bytes">Before compression.</param>
/// <param name="Crc">Of the database from its start to the end of this part.</param>
public readonly record struct SnapshotPart(ulong TransferId, ulong Index, long DatabaseBytes, long Offset, int Bytes, uint Crc)
{
    public const int MostBytes = 4_000_000;

    /// <summary>Of a part with its head, also if it does not compress.</summary>
    public const int MostEncodedBytes = MostBytes + (MostBytes / 128);

    private const uint Version = 1;
    private const int HeadBytes = 44;

    public long End => Offset + Bytes;

    internal bool Follows(in SnapshotPart last) =>
        (TransferId, Index, DatabaseBytes, Offset) == (last.TransferId, last.Index, last.DatabaseBytes, last.End);

    internal static int RoomFor(int bytes) => HeadBytes + Zstd.MostBytesFor(bytes);

    /// <exception cref="IOException">It is not a part.</exception>
    internal static SnapshotPart ReadHead(ReadOnlySpan<byte> encoded)
    {
        if (encoded.Length < HeadBytes || BinaryPrimitives.ReadUInt32BigEndian(encoded) != Version)
            throw new IOException("the request is not a snapshot's part of a known version");
        var part = new SnapshotPart(
            BinaryPrimitives.ReadUInt64BigEndian(encoded[4..]), BinaryPrimitives.ReadUInt64BigEndian(encoded[12..]),
            BinaryPrimitives.ReadInt64BigEndian(encoded[20..]), BinaryPrimitives.ReadInt64BigEndian(encoded[28..]),
            BinaryPrimitives.ReadInt32BigEndian(encoded[36..]), BinaryPrimitives.ReadUInt32BigEndian(encoded[40..]));
        return part is { Bytes: > 0 and <= MostBytes, Offset: >= 0, DatabaseBytes: > 0 } && part.Offset <= part.DatabaseBytes - part.Bytes
            ? part
            : throw new IOException("the part lies outside its database");
    }

    /// <param name="encoded">Has <see cref="RoomFor"/> the bytes.</param>
    /// <returns>Bytes written.</returns>
    internal int Encode(ReadOnlySpan<byte> plain, Span<byte> encoded, bool isEncrypted = false)
    {
        BinaryPrimitives.WriteUInt32BigEndian(encoded, Version);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[4..], TransferId);
        BinaryPrimitives.WriteUInt64BigEndian(encoded[12..], Index);
        BinaryPrimitives.WriteInt64BigEndian(encoded[20..], DatabaseBytes);
        BinaryPrimitives.WriteInt64BigEndian(encoded[28..], Offset);
        BinaryPrimitives.WriteInt32BigEndian(encoded[36..], Bytes);
        BinaryPrimitives.WriteUInt32BigEndian(encoded[40..], Crc);
        return HeadBytes + Zstd.Compress(plain, encoded[HeadBytes..], isEncrypted);
    }

    /// <param name="plain">Of <see cref="Bytes"/>.</param>
    /// <returns>False if the part is damaged.</returns>
    internal static bool TryUnpack(ReadOnlySpan<byte> encoded, Span<byte> plain) =>
        ZstandardDecoder.TryDecompress(encoded[HeadBytes..], plain, out int bytes) && bytes == plain.Length;
}
