using System.Buffers.Binary;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;

namespace Etcd.Wal.Records;

/// <summary>The data of a record of type <see cref="RecordType.EncryptedEntries"/> (docs/formats/encryption.md#the-log). The cipher costs
/// most per call, so the entries of one write share it.</summary>
internal static class EntryBatch
{
    /// <summary>A batch ends with the entry that reaches this size.</summary>
    private static int FullBytes => Limit.Of(64 << 10, least: 64);

    /// <summary>Encrypts the first entries.</summary>
    /// <param name="buffer">Replaced if it is too small.</param>
    /// <param name="count">How many were taken.</param>
    public static ReadOnlySpan<byte> Encrypt(
        Cipher.Batch cipher, ReadOnlySpan<Entry> entries, WireDialect dialect, scoped ref byte[] buffer, out int count)
    {
        int mostBytes = Cipher.OverheadBytes;
        for (count = 0; count < entries.Length && mostBytes < FullBytes; count++)
            mostBytes += sizeof(int) + EntryCodec.MaxHeadSize + entries[count].Data.Length;
        if (buffer.Length < mostBytes)
            buffer = GC.AllocateUninitializedArray<byte>(mostBytes + (mostBytes / 8));
        Span<byte> plain = buffer.AsSpan(Cipher.HeadBytes);
        int used = 0;
        foreach (ref readonly Entry entry in entries[..count])
        {
            var writer = new WireWriter(plain[(used + sizeof(int))..]);
            EntryCodec.WriteHead(entry, dialect, ref writer);
            writer.WriteRaw(entry.Data.Span);
            BinaryPrimitives.WriteInt32LittleEndian(plain[used..], writer.BytesWritten);
            used += sizeof(int) + writer.BytesWritten;
        }
        Span<byte> record = buffer.AsSpan(0, used + Cipher.OverheadBytes);
        cipher.Encrypt(plain[..used], context: [], record);
        return record;
    }

    /// <returns>Each as the data of a record of type <see cref="RecordType.Entry"/>.</returns>
    /// <exception cref="CorruptException">The record was altered.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Read(DataKey key, WalRecord record)
    {
        ReadOnlyMemory<byte> left = CipherOf(key).TryDecrypt(record.Data.Span, context: [])
            ?? throw new CorruptException(record.Path, record.Offset, "wal: the encrypted entries were altered; the key is right");
        while (!left.IsEmpty)
        {
            int end = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(left.Span);
            yield return left[sizeof(int)..end];
            left = left[end..];
        }
    }

    public static Cipher CipherOf(DataKey key) => key.For("log");
}
