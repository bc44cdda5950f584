using System.Buffers.Binary;
using System.Text.Json;
using System.Text.Json.Serialization;
using Etcd.Foundation;

namespace Etcd.Encryption;

/// <summary>What every encrypted file carries: its data key, wrapped once for each key that may open it
/// (docs/formats/encryption.md#the-envelope). Names of properties are part of the format.</summary>
/// <param name="Id">Derived from the data key, so it also shows whether that was unwrapped correctly.</param>
public sealed record Envelope(int Version, string Id, DateTimeOffset Created, IReadOnlyList<WrappedKey> Keys)
{
    public const int OwnVersion = 1;

    /// <summary>Equal for two data keys that the same keys of the operator open.</summary>
    [JsonIgnore]
    public string KeyNames => string.Join(',', Keys.Select(static wrapped => wrapped.KeyName));

    /// <summary>Needs no key.</summary>
    /// <param name="path">Of the file that holds it, for messages.</param>
    /// <exception cref="CorruptException">It is damaged.</exception>
    /// <exception cref="KeyException">It has a newer format.</exception>
    public static Envelope Parse(ReadOnlySpan<byte> bytes, string path)
    {
        // Without the checksum, damage would look like a wrong key.
        if (bytes.Length <= sizeof(uint) || Crc32C.Compute(bytes[..^4]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]))
            throw new CorruptException(path, -1, "the encrypted data key is damaged: its checksum does not match");
        try
        {
            int version = JsonSerializer.Deserialize(bytes[..^4], EnvelopeJson.Default.Versioned)?.Version ?? 0;
            return version == OwnVersion
                ? JsonSerializer.Deserialize(bytes[..^4], EnvelopeJson.Default.Envelope)!
                : throw new KeyException(
                    KeyError.Invalid, $"{path} has version {version} of the encrypted format, and this program reads {OwnVersion}",
                    "use the version of etcd that wrote it, or a newer one");
        }
        catch (JsonException failure)
        {
            throw new CorruptException(path, -1, $"the encrypted data key is damaged: {failure.Message}");
        }
    }

    internal byte[] Encode()
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(this, EnvelopeJson.Default.Envelope), bytes = [.. json, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(json.Length), Crc32C.Compute(json));
        return bytes;
    }
}

internal sealed record Versioned(int Version);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(Envelope))]
[JsonSerializable(typeof(Versioned))]
internal sealed partial class EnvelopeJson : JsonSerializerContext;
