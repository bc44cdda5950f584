using System.Buffers.Binary;
using Etcd.Encryption;

namespace Etcd.Audit.Format;

/// <summary>The encrypted fields of a line, which name users and keys (docs/formats/audit.md#sealed-names).</summary>
internal static class SealedNames
{
    public const int Version = 1;

    private const string Purpose = "audit names";

    /// <param name="fields">JSON members, each with a comma before it.</param>
    public static byte[] Encrypt(Cipher.Batch cipher, ReadOnlySpan<byte> fields, long sequence) =>
        cipher.Encrypt(fields, ContextOf(sequence));

    public static Cipher.Batch BeginBatch(DataKey key) => key.For(Purpose).BeginBatch();

    /// <returns>Null if the record was altered, or belongs to another line or key.</returns>
    public static byte[]? Decrypt(DataKey key, ReadOnlySpan<byte> record, long sequence) =>
        key.For(Purpose).TryDecrypt(record, ContextOf(sequence));

    private static byte[] ContextOf(long sequence)
    {
        byte[] context = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(context, sequence);
        return context;
    }
}
