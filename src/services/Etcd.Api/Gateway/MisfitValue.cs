using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Gateway;

/// <summary>Says which value of a request does not fit its field, and where it stands, in the words of Go's gateway.</summary>
internal static class MisfitValue
{
    /// <summary>A longer value is cut, because the error is copied into the response, the log and the audit log.</summary>
    private const int MostShownBytes = 1024;

    /// <summary>A value of the wrong type, or one that the field cannot hold.</summary>
    public static JsonException Of(ReadOnlySpan<byte> request, in Utf8JsonReader value, FieldDescriptor field) => new(
        $"proto: (line {Place(request, value)}): invalid value for {NameOf(field.FieldType)} field {field.JsonName}: {Token(value)}");

    /// <summary>An object or a list was expected.</summary>
    public static JsonException NotStructured(ReadOnlySpan<byte> request, in Utf8JsonReader value) => new(
        $"proto: syntax error (line {Place(request, value)}): unexpected token {Token(value)}");

    /// <summary>A second object for one field.</summary>
    public static JsonException Duplicate(ReadOnlySpan<byte> request, in Utf8JsonReader value, FieldDescriptor field) => new(
        $"proto: (line {Place(request, value)}): duplicate field \"{field.JsonName}\"");

    private static string NameOf(FieldType type) => type.ToString().ToLowerInvariant();

    /// <summary>The text of a simple value; of others the bracket.</summary>
    private static string Token(in Utf8JsonReader value)
    {
        ReadOnlySpan<byte> raw = value.ValueSpan;
        string text = raw.Length > MostShownBytes ? Encoding.UTF8.GetString(raw[..MostShownBytes]) + "…" : Encoding.UTF8.GetString(raw);
        return value.TokenType == JsonTokenType.String ? $"\"{text}\"" : text;
    }

    /// <returns>Line and column, both from 1, in the request's own text.</returns>
    private static string Place(ReadOnlySpan<byte> request, in Utf8JsonReader value)
    {
        ReadOnlySpan<byte> text = request[..(int)value.TokenStartIndex];
        int line = 1 + text.Count((byte)'\n'), column = 1;
        // Every character has one byte that does not continue another.
        foreach (byte octet in text[(text.LastIndexOf((byte)'\n') + 1)..])
            column += (octet & 0xc0) == 0x80 ? 0 : 1;
        return string.Create(CultureInfo.InvariantCulture, $"{line}:{column}");
    }
}
