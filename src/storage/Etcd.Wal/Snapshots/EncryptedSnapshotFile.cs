using System.Text;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;

namespace Etcd.Wal.Snapshots;

/// <summary>A .snap file whose v2 document is encrypted (docs/formats/encryption.md#snap-files). Go's etcd takes it for a sound file, so it
/// fails on the document instead of renaming the file.</summary>
internal static class EncryptedSnapshotFile
{
    private const int MostHeaderBytes = 64 << 10;

    /// <param name="data">Read once.</param>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(
        DataKey key, SnapshotMetadata metadata, long dataBytes, IEnumerable<ReadOnlyMemory<byte>> data) =>
        SnapshotFileCodec.EncodeInOnePass(
            metadata, checked((int)EncryptedDocument.LengthOf(key, dataBytes)),
            EncryptedDocument.Encrypt(key, ContextOf(metadata), dataBytes, data));

    /// <summary>Returns a plain snapshot as it is.</summary>
    /// <param name="content">Holds a large file, and then its document.</param>
    /// <exception cref="CorruptException">The document was altered.</exception>
    /// <exception cref="KeyException">The keys do not open it.</exception>
    public static Snapshot Decrypt(Snapshot stored, Keyring keys, string path, MappedContent? content)
    {
        if (!EncryptedDocument.Is(stored.Data.Span))
            return stored;
        var document = EncryptedDocument.Parse(stored.Data, path);
        DataKey key = keys.Open(document.Header.Span, path);
        byte[] context = ContextOf(stored.Metadata);
        if (content is not null && document.PlainBytes >= MappedContent.WorthwhileBytes)
            return new Snapshot(stored.Metadata, content.Replace(document.PlainBytes, plain => document.Decrypt(key, context, plain)));
        byte[] data = new byte[document.PlainBytes];
        document.Decrypt(key, context, data);
        return new Snapshot(stored.Metadata, data);
    }

    /// <returns>Null if the file is plain, or its start is damaged.</returns>
    public static byte[]? ReadKeyHeader(IFileSystem files, string path)
    {
        using IFile file = files.OpenFile(path, FileOpenMode.Read);
        byte[] start = new byte[Math.Min(file.Length, MostHeaderBytes)];
        return EncryptedDocument.HeaderIn(SnapshotFileCodec.DataAfterOnePass(start.AsSpan(0, file.Read(0, start))));
    }

    private static byte[] ContextOf(SnapshotMetadata metadata) => Encoding.ASCII.GetBytes($"snap {metadata.Term:x16}-{metadata.Index:x16}");
}
