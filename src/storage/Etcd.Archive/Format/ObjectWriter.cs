using System.Globalization;
using System.Text;
using System.Text.Json;
using Etcd.Encryption;
using Etcd.Foundation;

namespace Etcd.Archive.Format;

/// <summary>Compresses, frames and stores objects, one at a time, in a buffer that it reuses.</summary>
public sealed class ObjectWriter(IObjectStore store)
{
    private byte[] _buffer = [];

    /// <summary>Of the objects that were created. Any thread.</summary>
    public long WrittenBytes { get; private set; }

    /// <returns>The object, and false if its name is taken.</returns>
    public Task<(Hashed<T> Object, bool IsCreated)> CreateAsync<T>(
        string name, T header, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
        where T : IHeader<T> =>
        CreateAsync(name, header, payload, key: null, cancellationToken);

    /// <param name="key">Encrypts the payload, and binds it to the header, which stays readable.</param>
    /// <returns>The object, and false if its name is taken.</returns>
    public async Task<(Hashed<T> Object, bool IsCreated)> CreateAsync<T>(
        string name, T header, ReadOnlyMemory<byte> payload, DataKey? key, CancellationToken cancellationToken)
        where T : IHeader<T>
    {
        ReadOnlyMemory<byte> content = Frame(header, payload.Span, key, out string hash);
        // After a failure the store may still be reading the buffer.
        (byte[] lent, _buffer) = (_buffer, []);
        bool isCreated = await store.CreateAsync(name, content, cancellationToken);
        _buffer = lent;
        WrittenBytes += isCreated ? content.Length : 0;
        return (new Hashed<T>(header, hash), isCreated);
    }

    private ReadOnlyMemory<byte> Frame<T>(T header, ReadOnlySpan<byte> payload, DataKey? key, out string hash)
        where T : IHeader<T>
    {
        const int PayloadStart = ArchiveObject.MostHeaderBytes;
        // Encryption moves the bytes to the front, and must not overtake those that it has yet to read.
        int mostCompressed = Zstd.MostBytesFor(payload.Length);
        int compressedStart = PayloadStart + (key is null ? 0 : (int)EncryptedDocument.LengthOf(key, mostCompressed) - mostCompressed);
        int needed = compressedStart + mostCompressed;
        if (_buffer.Length < needed)
            _buffer = GC.AllocateUninitializedArray<byte>(needed + (needed / 8));
        int stored = Zstd.Compress(payload, _buffer.AsSpan(compressedStart));
        string json = JsonSerializer.Serialize(header, T.Json);
        if (key is not null)
            stored = Encrypt(key, json, _buffer.AsMemory(compressedStart, stored), _buffer.AsSpan(PayloadStart));
        string payloadHash = ArchiveObject.HashOf(_buffer.AsSpan(PayloadStart, stored));
        string hashed = string.Create(CultureInfo.InvariantCulture, $"{payloadHash} {payload.Length}\n{json}\n");
        hash = ArchiveObject.HashOf(Encoding.UTF8.GetBytes(hashed));
        int version = key is null ? ArchiveObject.Version : ArchiveObject.EncryptedVersion;
        byte[] lines = Encoding.UTF8.GetBytes($"{ArchiveObject.Magic} {version} {hash} {hashed}");
        lines.CopyTo(_buffer, PayloadStart - lines.Length);
        return _buffer.AsMemory(PayloadStart - lines.Length, lines.Length + stored);
    }

    private static int Encrypt(DataKey key, string json, ReadOnlyMemory<byte> compressed, Span<byte> target)
    {
        int written = 0;
        byte[] context = Encoding.UTF8.GetBytes(json);
        foreach (ReadOnlyMemory<byte> piece in EncryptedDocument.Encrypt(key, context, compressed.Length, [compressed]))
        {
            piece.Span.CopyTo(target[written..]);
            written += piece.Length;
        }
        return written;
    }
}
