using System.Buffers.Text;
using System.Collections;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Gateway;

/// <summary>Reads a JSON request in every spelling that Go's gateway takes.</summary>
/// <remarks>The JSON reader of the protobuf library is stricter, copies a value many times, and reads numbers as floating point: a lease id
/// beyond 2^53 would become another lease.</remarks>
internal sealed class RequestJson(JsonElement request)
{
    private const NumberStyles Numbers = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <exception cref="JsonException">The text is not JSON, or a value does not fit its field; the message is Go's.</exception>
    public static IMessage Read(ReadOnlyMemory<byte> json, MessageDescriptor type)
    {
        using JsonDocument request = JsonDocument.Parse(json);
        return new RequestJson(request.RootElement).ReadMessage(request.RootElement, type);
    }

    private IMessage ReadMessage(JsonElement value, MessageDescriptor type)
    {
        if (value.ValueKind != JsonValueKind.Object)
            throw MisfitValue.NotStructured(request, value);
        IMessage message = type.Parser.ParseFrom(ByteString.Empty);
        foreach (JsonProperty property in value.EnumerateObject())
        {
            FieldDescriptor? field = type.Fields.InDeclarationOrder().FirstOrDefault(field => property.NameEquals(field.Name) || property.NameEquals(field.JsonName));
            // Compat: Go's gateway ignores both, and null.
            if (field is not null && property.Value.ValueKind != JsonValueKind.Null && !IsUnknownEnumName(property.Value, field))
                ReadField(property.Value, field, message);
        }
        return message;
    }

    private void ReadField(JsonElement value, FieldDescriptor field, IMessage message)
    {
        if (field.ContainingOneof is { } union && union.Accessor.GetCaseFieldDescriptor(message) is not null)
            throw new JsonException($"Multiple values specified for oneof {union.Name}");
        if (!field.IsRepeated)
        {
            field.Accessor.SetValue(message, ReadValue(value, field));
            return;
        }
        if (value.ValueKind != JsonValueKind.Array)
            throw MisfitValue.NotStructured(request, value);
        foreach (JsonElement element in value.EnumerateArray().Where(element => !IsUnknownEnumName(element, field)))
            ((IList)field.Accessor.GetValue(message)).Add(ReadValue(element, field));
    }

    private object ReadValue(JsonElement value, FieldDescriptor field) => (field.FieldType, value.ValueKind) switch
    {
        (FieldType.Message, _) => ReadMessage(value, field.MessageType),
        (FieldType.Bytes, JsonValueKind.String) when ReadBase64(value) is { } bytes => UnsafeByteOperations.UnsafeWrap(bytes),
        (FieldType.Bool, JsonValueKind.True or JsonValueKind.False) => value.GetBoolean(),
        (FieldType.String, JsonValueKind.String) => value.GetString()!,
        (FieldType.Enum, JsonValueKind.String) => field.EnumType.FindValueByName(value.GetString()).Number,
        (FieldType.Int64, _) when ReadInteger(value) is >= long.MinValue and <= long.MaxValue and { } number => (long)number,
        (FieldType.UInt64, _) when ReadInteger(value) is >= ulong.MinValue and <= ulong.MaxValue and { } number => (ulong)number,
        (FieldType.Enum or FieldType.Int32, _) when ReadInteger(value) is >= int.MinValue and <= int.MaxValue and { } number => (int)number,
        (FieldType.UInt32, _) when ReadInteger(value) is >= uint.MinValue and <= uint.MaxValue and { } number => (uint)number,
        _ => throw MisfitValue.Of(request, value, field),
    };

    private static decimal? ReadInteger(JsonElement value)
    {
        string? text = value.ValueKind switch
        {
            JsonValueKind.Number => value.GetRawText(),
            JsonValueKind.String => value.GetString(),
            _ => null,
        };
        return decimal.TryParse(text, Numbers, CultureInfo.InvariantCulture, out decimal number) && decimal.IsInteger(number) ? number : null;
    }

    /// <summary>Standard or URL-safe, with padding or without.</summary>
    private static byte[]? ReadBase64(JsonElement value)
    {
        if (value.TryGetBytesFromBase64(out byte[]? bytes))
            return bytes;
        string standard = value.GetString()!.Replace('-', '+').Replace('_', '/');
        standard = standard.PadRight((standard.Length + 3) / 4 * 4, '=');
        return Base64.IsValid(standard) ? Convert.FromBase64String(standard) : null;
    }

    private static bool IsUnknownEnumName(JsonElement value, FieldDescriptor field) =>
        field.FieldType == FieldType.Enum && value.ValueKind == JsonValueKind.String && field.EnumType.FindValueByName(value.GetString()) is null;
}
