using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using Etcd.Foundation;
using Etcd.Protocol.Raft;

namespace Etcd.Archive.Format;

/// <summary>A segment's payload. Each entry is its term (8 bytes), type (1), length (4) and data; numbers are little-endian.</summary>
public static class SegmentPayload
{
    private const int TypeOffset = 8, LengthOffset = 9, HeaderBytes = 13;

    public static int SizeOf(in Entry entry) => HeaderBytes + entry.Data.Length;

    public static void Write(IBufferWriter<byte> payload, in Entry entry)
    {
        Span<byte> target = payload.GetSpan(SizeOf(entry));
        BinaryPrimitives.WriteUInt64LittleEndian(target, entry.Term);
        target[TypeOffset] = (byte)entry.Type;
        BinaryPrimitives.WriteInt32LittleEndian(target[LengthOffset..], entry.Data.Length);
        entry.Data.Span.CopyTo(target[HeaderBytes..]);
        payload.Advance(SizeOf(entry));
    }

    /// <summary>The entries' data are slices of the payload.</summary>
    /// <exception cref="InvalidDataException">It does not hold the entries that its header names.</exception>
    public static IEnumerable<Entry> Read(SegmentHeader header, ReadOnlyMemory<byte> payload)
    {
        for (ulong index = header.FirstIndex; index <= header.LastIndex; index++)
        {
            int length = payload.Length < HeaderBytes ? -1 : BinaryPrimitives.ReadInt32LittleEndian(payload.Span[LengthOffset..]);
            if (length < 0 || length > payload.Length - HeaderBytes)
                throw new InvalidDataException($"entry {index} is cut off");
            ulong term = BinaryPrimitives.ReadUInt64LittleEndian(payload.Span);
            yield return new Entry(term, index, (EntryType)payload.Span[TypeOffset], payload.Slice(HeaderBytes, length));
            payload = payload[(HeaderBytes + length)..];
        }
        if (!payload.IsEmpty)
            throw new InvalidDataException($"bytes follow entry {header.LastIndex}");
    }

    /// <summary>A request's id has its member and a time in it, so two clusters hardly ever have the same entry at one index.</summary>
    public static string Fingerprint(in Entry entry) =>
        string.Create(CultureInfo.InvariantCulture, $"{entry.Term}-{Crc32C.Compute(entry.Data.Span):x8}");
}
