using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Etcd.Cryptography;
using Etcd.Encryption;
using Etcd.Foundation;

namespace Etcd.Archive.Format;

/// <summary>An object that was read or written.</summary>
/// <param name="Hash">Covers its header and its payload.</param>
public sealed record Hashed<T>(T Header, string Hash);

/// <summary>An object whose payload matches its hash.</summary>
/// <param name="Stored">The payload: compressed, and then perhaps encrypted.</param>
/// <param name="Context">What an encrypted payload is bound to; null if it is plain.</param>
public sealed record WholeObject<T>(T Header, string Hash, ReadOnlyMemory<byte> Stored, int PayloadBytes, byte[]? Context)
{
    /// <summary>A block of zstd takes at least 4 bytes and gives at most 128 kB.</summary>
    private const long MostRatio = 32 << 10;

    /// <param name="path">For messages.</param>
    /// <param name="buffer">Replaced if it is too small.</param>
    /// <exception cref="InvalidDataException">The payload is not what its first line says.</exception>
    /// <exception cref="KeyException">It is encrypted, and the keys do not open it.</exception>
    public ReadOnlyMemory<byte> Unpack(Keyring keys, string path, ref byte[] buffer)
    {
        ReadOnlyMemory<byte> compressed = Context is null ? Stored : Decrypt(keys, path, Context);
        if (PayloadBytes > Math.Min(MostRatio * compressed.Length, Array.MaxLength))
            throw new InvalidDataException("the payload is shorter than its stated length");
        if (buffer.Length < PayloadBytes)
            buffer = GC.AllocateUninitializedArray<byte>(PayloadBytes);
        return ZstandardDecoder.TryDecompress(compressed.Span, buffer.AsSpan(0, PayloadBytes), out int bytes) && bytes == PayloadBytes
            ? buffer.AsMemory(0, PayloadBytes)
            : throw new InvalidDataException("the payload is not a zstd frame of its stated length");
    }

    private byte[] Decrypt(Keyring keys, string path, byte[] context)
    {
        try
        {
            var document = EncryptedDocument.Parse(Stored, path);
            byte[] plain = GC.AllocateUninitializedArray<byte>(document.PlainBytes);
            document.Decrypt(keys.Open(document.Header.Span, path), context, plain);
            return plain;
        }
        catch (CorruptException damage)
        {
            throw new InvalidDataException(damage.Reason, damage);
        }
    }
}

/// <summary>Reads and checks the frame that all objects share (docs/formats/archive.md#objects).</summary>
/// <remarks><code>
/// etcd-archive VERSION HASH PAYLOAD-SHA256 PAYLOAD-BYTES \n  HEADER-JSON \n  zstd frame
///                           └───────────── HASH covers this ─────────────┘
/// </code></remarks>
public static class ArchiveObject
{
    public const int Version = 1;

    /// <summary>Of an object whose payload is encrypted; otherwise the same.</summary>
    public const int EncryptedVersion = 2;

    /// <summary>Both lines together.</summary>
    public const int MostHeaderBytes = 4096;

    internal const string Magic = "etcd-archive";

    /// <returns>Null if the object does not exist.</returns>
    public static async Task<Hashed<T>?> ReadHeaderAsync<T>(IObjectStore store, string name, CancellationToken cancellationToken)
        where T : IHeader<T>
    {
        if (await store.ReadAsync(name, MostHeaderBytes, cancellationToken) is not { } start)
            return null;
        WholeObject<T> parsed = Parse<T>(store, name, start, out _);
        return new Hashed<T>(parsed.Header, parsed.Hash);
    }

    /// <summary>Checks the header, and returns the first kilobytes of the stored payload, which no hash has confirmed.</summary>
    internal static async Task<ReadOnlyMemory<byte>> ReadStartAsync<T>(IObjectStore store, string name, CancellationToken cancellationToken)
        where T : IHeader<T> =>
        Parse<T>(store, name, await store.ReadAsync(name, 4 * MostHeaderBytes, cancellationToken) ?? throw Missing(store, name), out _).Stored;

    public static async Task<WholeObject<T>> ReadAsync<T>(IObjectStore store, string name, CancellationToken cancellationToken)
        where T : IHeader<T> =>
        Check<T>(store, name, await store.ReadAsync(name, Array.MaxLength, cancellationToken));

    /// <param name="content">Null if the object is missing.</param>
    internal static WholeObject<T> Check<T>(IObjectStore store, string name, byte[]? content)
        where T : IHeader<T>
    {
        WholeObject<T> parsed = Parse<T>(store, name, content ?? throw Missing(store, name), out string payloadHash);
        return HashOf(parsed.Stored.Span) == payloadHash
            ? parsed
            : throw ArchiveException.Damaged(store, name, "was altered or cut off: its content does not match its SHA-256");
    }

    public static ArchiveException Missing(IObjectStore store, string name) => ArchiveException.Damaged(store, name, "is missing");

    internal static string HashOf(ReadOnlySpan<byte> bytes)
    {
        var digest = Digest.StartSha256();
        digest.Append(bytes);
        return Convert.ToHexStringLower(digest.Finish());
    }

    private static WholeObject<T> Parse<T>(IObjectStore store, string name, byte[] content, out string payloadHash)
        where T : IHeader<T>
    {
        ReadOnlySpan<byte> lines = content.AsSpan(0, Math.Min(content.Length, MostHeaderBytes));
        int jsonStart = lines.IndexOf((byte)'\n') + 1, end = jsonStart + lines[jsonStart..].IndexOf((byte)'\n') + 1;
        string[] words = Encoding.ASCII.GetString(lines[..jsonStart]).TrimEnd('\n').Split(' ');
        if (words is not [Magic, _, _, ..] || !int.TryParse(words[1], NumberStyles.None, CultureInfo.InvariantCulture, out int version))
            throw ArchiveException.Damaged(store, name, "is not an object of an etcd archive");
        if (version > EncryptedVersion)
        {
            throw new ArchiveException(
                ArchiveError.Rejected,
                $"{store.Url.TrimEnd('/')}/{name} has format version {version}, and this program reads up to {EncryptedVersion}",
                "use the version of etcd that wrote the archive, or a newer one");
        }
        if (version < Version || words.Length != 5 || end == jsonStart
            || HashOf(lines[words.Take(3).Sum(static word => word.Length + 1)..end]) != words[2]
            || !int.TryParse(words[4], NumberStyles.None, CultureInfo.InvariantCulture, out int payloadBytes))
        {
            throw ArchiveException.Damaged(store, name, "was altered or cut off: its header does not match its SHA-256");
        }
        payloadHash = words[3];
        try
        {
            T header = JsonSerializer.Deserialize(lines[jsonStart..end], T.Json) ?? throw new JsonException("the header is null");
            byte[]? context = version == EncryptedVersion ? lines[jsonStart..(end - 1)].ToArray() : null;
            return new WholeObject<T>(header, words[2], content.AsMemory(end), payloadBytes, context);
        }
        catch (JsonException failure)
        {
            throw ArchiveException.Damaged(store, name, "is another kind of object than its name says", failure);
        }
    }
}
