using System.Buffers.Binary;
using System.Security.Cryptography;
using Etcd.Foundation;

namespace Etcd.Encryption;

/// <summary>Bytes of any length, encrypted in chunks, with the envelope of their key (docs/formats/encryption.md#documents).</summary>
/// <remarks><code>
/// \0etcdenc | envelope's length (4) | plain length (8) | envelope | one record for each 64 KiB, and at least one
/// </code>
/// Each record is bound to the caller's context, the length and the record before it, so none can be moved, swapped or cut off.</remarks>
public readonly struct EncryptedDocument
{
    private const int ChunkBytes = 64 * 1024, FixedBytes = 20, LinkBytes = 16;

    private readonly ReadOnlyMemory<byte> _records;
    private readonly string _path;

    private EncryptedDocument(ReadOnlyMemory<byte> header, int plainBytes, ReadOnlyMemory<byte> records, string path) =>
        (Header, PlainBytes, _records, _path) = (header, plainBytes, records, path);

    /// <summary>For <see cref="Keyring.Open"/>.</summary>
    public ReadOnlyMemory<byte> Header { get; }

    public int PlainBytes { get; }

    private static ReadOnlySpan<byte> Magic => "\0etcdenc"u8;

    public static bool Is(ReadOnlySpan<byte> bytes) => bytes.StartsWith(Magic);

    /// <summary>The <see cref="Header"/> in the first bytes of a document; null if they are not such.</summary>
    public static byte[]? HeaderIn(ReadOnlySpan<byte> start)
    {
        if (start.Length < FixedBytes || !Is(start))
            return null;
        uint bytes = BinaryPrimitives.ReadUInt32LittleEndian(start[Magic.Length..]);
        return bytes <= start.Length - FixedBytes ? start.Slice(FixedBytes, (int)bytes).ToArray() : null;
    }

    /// <summary>Of what <see cref="Encrypt"/> makes.</summary>
    public static long LengthOf(DataKey key, long plainBytes) => FixedBytes + key.Header.Length + RecordsBytes(plainBytes);

    /// <param name="context">Not stored. The document can be decrypted only with the same.</param>
    /// <param name="plain">In pieces of any size; read once.</param>
    /// <returns>Pieces, each valid until the next is taken.</returns>
    public static IEnumerable<ReadOnlyMemory<byte>> Encrypt(
        DataKey key, byte[] context, long plainBytes, IEnumerable<ReadOnlyMemory<byte>> plain)
    {
        byte[] start = [.. Magic, .. new byte[FixedBytes - Magic.Length], .. key.Header.Span];
        BinaryPrimitives.WriteInt32LittleEndian(start.AsSpan(Magic.Length), key.Header.Length);
        BinaryPrimitives.WriteInt64LittleEndian(start.AsSpan(Magic.Length + sizeof(int)), plainBytes);
        yield return start;
        Cipher.Batch batch = CipherOf(key).BeginBatch();
        byte[] link = FirstLink(context, plainBytes), record = new byte[Math.Min(plainBytes, ChunkBytes) + Cipher.OverheadBytes];
        foreach (ReadOnlyMemory<byte> chunk in Chunks(plain, plainBytes))
        {
            Memory<byte> encrypted = record.AsMemory(0, chunk.Length + Cipher.OverheadBytes);
            batch.Encrypt(chunk.Span, link, encrypted.Span);
            link = encrypted[^LinkBytes..].ToArray();
            yield return encrypted;
        }
    }

    /// <param name="path">For messages.</param>
    /// <exception cref="CorruptException">It is no such document, or was cut off.</exception>
    public static EncryptedDocument Parse(ReadOnlyMemory<byte> bytes, string path)
    {
        if (bytes.Length < FixedBytes || !Is(bytes.Span))
            throw Damaged(path);
        int headerBytes = BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[Magic.Length..]);
        long plainBytes = BinaryPrimitives.ReadInt64LittleEndian(bytes.Span[(Magic.Length + sizeof(int))..]);
        if (headerBytes < 0 || (ulong)plainBytes > int.MaxValue || RecordsBytes(plainBytes) + headerBytes + FixedBytes != bytes.Length)
            throw Damaged(path);
        return new EncryptedDocument(bytes.Slice(FixedBytes, headerBytes), (int)plainBytes, bytes[(FixedBytes + headerBytes)..], path);
    }

    /// <param name="plain">Has <see cref="PlainBytes"/>.</param>
    /// <exception cref="CorruptException">It was altered, or has another context.</exception>
    public void Decrypt(DataKey key, byte[] context, Span<byte> plain)
    {
        Cipher cipher = CipherOf(key);
        ReadOnlySpan<byte> link = FirstLink(context, PlainBytes);
        for (ReadOnlySpan<byte> left = _records.Span; !left.IsEmpty;)
        {
            int bytes = Math.Min(plain.Length, ChunkBytes);
            ReadOnlySpan<byte> record = left[..(bytes + Cipher.OverheadBytes)];
            if (!cipher.TryDecrypt(record, link, plain[..bytes]))
                throw Damaged(_path);
            link = record[^LinkBytes..];
            left = left[record.Length..];
            plain = plain[bytes..];
        }
    }

    private static Cipher CipherOf(DataKey key) => key.For("document");

    private static long RecordsBytes(long plainBytes) =>
        plainBytes + (Math.Max(1, (plainBytes + ChunkBytes - 1) / ChunkBytes) * Cipher.OverheadBytes);

    // Twice as long as a tag, so no later record can pass for the first.
    private static byte[] FirstLink(byte[] context, long plainBytes)
    {
        byte[] bound = [.. new byte[sizeof(long)], .. context];
        BinaryPrimitives.WriteInt64LittleEndian(bound, plainBytes);
        return SHA256.HashData(bound);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Chunks(IEnumerable<ReadOnlyMemory<byte>> pieces, long plainBytes)
    {
        byte[] chunk = new byte[Math.Min(plainBytes, ChunkBytes)];
        int used = 0;
        long total = 0;
        foreach (ReadOnlyMemory<byte> piece in pieces)
        {
            total += piece.Length;
            Invariant.Holds(total <= plainBytes, $"a document of {plainBytes} bytes has more");
            for (ReadOnlyMemory<byte> left = piece; !left.IsEmpty;)
            {
                int taken = Math.Min(left.Length, chunk.Length - used);
                left[..taken].CopyTo(chunk.AsMemory(used));
                left = left[taken..];
                used = (used + taken) % chunk.Length;
                if (used == 0)
                    yield return chunk;
            }
        }
        Invariant.Holds(total == plainBytes, $"a document of {plainBytes} bytes has {total}");
        if (used > 0 || total == 0)
            yield return chunk.AsMemory(0, used);
    }

    private static CorruptException Damaged(string path) => new(path, -1, "the encrypted data was altered or cut off");
}
