using System.Buffers.Binary;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Store.V2;

namespace Etcd.Store.AtRest;

/// <summary>The v2 store in a snapshot, between the database's last page and the checksum, where Go's etcd does not look
/// (docs/formats/disk.md#saved-snapshots).</summary>
/// <remarks><code>
/// \0etcdv2\0 | version (8) | the database's consistent index (8) | the document's length (8) | document | zeros up to a multiple of 512
/// </code>
/// The index ties it to the database, because Go's restore leaves these bytes in the member's file.</remarks>
/// <param name="index">The consistent index of the database.</param>
/// <param name="key">The database's; null if that is plain.</param>
public sealed class V2Appendix(V2Capture document, ulong index, DataKey? key)
{
    private const int HeaderBytes = 32, SectorBytes = 512;
    private const ulong Version = 1;

    public long Length => (HeaderBytes + StoredBytes + SectorBytes - 1) / SectorBytes * SectorBytes;

    private static ReadOnlySpan<byte> Magic => "\0etcdv2\0"u8;

    private long StoredBytes => key is null ? document.Length : EncryptedDocument.LengthOf(key, document.Length);

    /// <param name="offset">The size of the database.</param>
    /// <param name="isEncrypted">Whether the database is encrypted. A plain appendix of such a database may be forged.</param>
    /// <param name="path">For messages.</param>
    /// <returns>Null if the file has no appendix of this database.</returns>
    /// <exception cref="CorruptException">It is damaged, or has a later version.</exception>
    /// <exception cref="KeyException">The keys do not open it.</exception>
    public static V2Store? Read(IFile file, long offset, ulong index, bool isEncrypted, Keyring keys, string path)
    {
        byte[] header = new byte[HeaderBytes];
        if (file.Read(offset, header) < HeaderBytes || !header.AsSpan().StartsWith(Magic) || FieldOf(header, 2) != index)
            return null;
        if (FieldOf(header, 1) != Version)
            throw new CorruptException(path, offset, $"its v2 keys have format {FieldOf(header, 1)}, which needs a later release");
        if (FieldOf(header, 3) > (ulong)Math.Min(file.Length - offset - HeaderBytes, Array.MaxLength))
            throw new CorruptException(path, offset, "its v2 keys are cut off");
        byte[] stored = new byte[FieldOf(header, 3)];
        file.Read(offset + HeaderBytes, stored);
        if (isEncrypted)
        {
            var encrypted = EncryptedDocument.Parse(stored, path);
            stored = new byte[encrypted.PlainBytes];
            encrypted.Decrypt(keys.Open(encrypted.Header.Span, path), header, stored);
        }
        var store = new V2Store();
        try
        {
            store.Recover(stored);
        }
        catch (FormatException damage)
        {
            throw new CorruptException(path, offset, $"its v2 keys cannot be read: {damage.Message}");
        }
        return store;
    }

    /// <returns>Pieces, each valid until the next is taken.</returns>
    public IEnumerable<ReadOnlyMemory<byte>> Pieces()
    {
        byte[] header = [.. Magic, .. new byte[HeaderBytes - Magic.Length]];
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(8), Version);
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(16), index);
        BinaryPrimitives.WriteInt64LittleEndian(header.AsSpan(24), StoredBytes);
        return (key is null ? document.Pieces() : EncryptedDocument.Encrypt(key, header, document.Length, document.Pieces()))
            .Prepend(header).Append(new byte[Length - HeaderBytes - StoredBytes]);
    }

    private static ulong FieldOf(byte[] header, int number) => BinaryPrimitives.ReadUInt64LittleEndian(header.AsSpan(number * 8));
}
