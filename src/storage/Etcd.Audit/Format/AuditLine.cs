using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using Etcd.Cryptography;

namespace Etcd.Audit.Format;

/// <summary>A key or range of a line, its texts as <see cref="KeyText"/> writes them.</summary>
/// <param name="Operation">The line's <c>op</c>; or <see cref="Deleted"/>, or <see cref="DeletedBetween"/>.</param>
public sealed record LineKey(string Operation, string Key, string End = "", bool IsSkipped = false)
{
    public const string Deleted = "deleted", DeletedBetween = "deletedBetween";
}

/// <summary>One line of an audit log, parsed. What it lacks is empty or zero, and unknown fields are ignored.</summary>
public sealed class AuditLine
{
    private readonly JsonElement _root;

    private AuditLine(byte[] bytes, JsonElement root, long sequence, byte[] previous) =>
        (Bytes, _root, Sequence, Previous) = (bytes, root, sequence, LineHash.Read(previous));

    /// <summary>Without the line end.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    public long Sequence { get; }

    public DateTimeOffset Time =>
        Find("time", JsonValueKind.String) is { } text && text.TryGetDateTimeOffset(out var time) ? time : default;

    public string Verb => Text("verb");

    public ulong Index => (ulong)Number("index");

    /// <summary>It claims to be a checkpoint; see <see cref="HasValidSignature"/>.</summary>
    public bool IsCheckpoint => Verb.StartsWith("audit.", StringComparison.Ordinal);

    /// <summary>Of a checkpoint.</summary>
    public string Chain => Text("chain");

    /// <summary>Of a checkpoint, in hex.</summary>
    public string PublicKey => Text("publicKey");

    public IEnumerable<(string Name, string Value)> Details => Find("object", JsonValueKind.Object) is { } details
        ? details.EnumerateObject().Select(static detail => (detail.Name, TextOf(detail.Value)))
        : [];

    public IEnumerable<LineKey> Keys =>
    [
        .. Items("keys").Where(static item => item.ValueKind == JsonValueKind.Object).Select(static item =>
            new LineKey(TextOf(item, "op"), TextOf(item, "key"), TextOf(item, "end"), item.TryGetProperty("skipped", out _))),
        .. Items("deletedKeys").Select(static key => new LineKey(LineKey.Deleted, TextOf(key))),
        .. Items("deletedBetween").Chunk(2).Select(static ends => new LineKey(LineKey.DeletedBetween, TextOf(ends[0]), TextOf(ends[^1]))),
    ];

    internal static ReadOnlySpan<byte> Opening => "{\"seq\":"u8;

    internal static ReadOnlySpan<byte> SignatureName => ",\"signature\":"u8;

    internal LineHash Previous { get; }

    internal LineHash Hash => LineHash.Of(Bytes.Span);

    /// <returns>Null if the bytes are not a line of an audit log.</returns>
    public static AuditLine? Parse(ReadOnlySpan<byte> line)
    {
        // No line of ours has such an escape, and half a surrogate pair could not be read as a string.
        if (!line.StartsWith(Opening) || !Utf8.IsValid(line) || line.IndexOf("\\u"u8) >= 0)
            return null;
        try
        {
            JsonElement root = JsonElement.Parse(line);
            return root.GetProperty("seq") is { ValueKind: JsonValueKind.Number } number && number.TryGetInt64(out long sequence)
                && FromHex(TextOf(root, "prev"), LineHash.Bytes) is { } previous
                ? new AuditLine(line.ToArray(), root, sequence, previous)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public string Text(string name) => TextOf(_root, name);

    public long Number(string name) => Find(name, JsonValueKind.Number) is { } number && number.TryGetInt64(out long value) ? value : 0;

    public bool Flag(string name) => Find(name, JsonValueKind.True) is not null;

    /// <summary>Whether the key that the line names has signed it. That says nothing about whose key it is.</summary>
    public bool HasValidSignature()
    {
        // The signature is the last field: two quotes around it, and the brace.
        int signedBytes = Bytes.Length - SignatureName.Length - (2 * Ed25519Key.SignatureBytes) - 3;
        return signedBytes > 0 && Bytes.Span[signedBytes..].StartsWith(SignatureName)
            && FromHex(PublicKey, Ed25519Key.KeyBytes) is { } key && FromHex(Text("signature"), Ed25519Key.SignatureBytes) is { } signature
            && SigningKey.Verify(key, Bytes.Span[..signedBytes], signature);
    }

    /// <summary>Lower case only, so that a value has one spelling.</summary>
    private static byte[]? FromHex(string text, int bytes)
    {
        byte[] value = new byte[bytes];
        return text.Length == 2 * bytes && !text.AsSpan().ContainsAnyInRange('A', 'F')
            && Convert.FromHexString(text, value, out _, out _) == OperationStatus.Done ? value : null;
    }

    private static string TextOf(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out JsonElement value) ? TextOf(value) : "";

    private static string TextOf(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    private JsonElement? Find(string name, JsonValueKind kind) =>
        _root.TryGetProperty(name, out JsonElement value) && value.ValueKind == kind ? value : null;

    private JsonElement[] Items(string name) => Find(name, JsonValueKind.Array) is { } list ? [.. list.EnumerateArray()] : [];
}
