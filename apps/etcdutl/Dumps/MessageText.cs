using System.Text;
using Etcd.Cli.Text;
using Etcd.Foundation.GoText;
using Etcd.Protocol.Wire;
using Google.Protobuf.Reflection;

namespace Etcdutl.Dumps;

/// <summary>Writes encoded messages for people, in protobuf's text form as Go has it, and for programs, in JSON. Passwords are left out.</summary>
internal static class MessageText
{
    private const string Hidden = "<value removed>";

    private readonly record struct FieldValue(ulong Number, ReadOnlyMemory<byte> Bytes);

    /// <summary>For example <c>ID:8 put:&lt;key:"a" value:"b" &gt; </c>.</summary>
    /// <exception cref="WireFormatException">It is not such a message.</exception>
    public static string Format(MessageDescriptor message, ReadOnlyMemory<byte> bytes)
    {
        var text = new StringBuilder();
        foreach ((FieldDescriptor field, List<FieldValue> values) in Read(message, bytes))
        {
            foreach (FieldValue value in values)
            {
                text.Append($"{field.Name}:").Append(field.FieldType switch
                {
                    FieldType.Message => $"<{Format(field.MessageType, value.Bytes)}>",
                    FieldType.String or FieldType.Bytes => IsSecret(field) ? $"\"{Hidden}\"" : Quote(value.Bytes.Span),
                    _ => Number(field, value.Number),
                }).Append(' ');
            }
        }
        return text.ToString();
    }

    /// <summary>The same as a JSON object: bytes in base64, and names as in the contract.</summary>
    /// <inheritdoc cref="Format"/>
    public static string Json(MessageDescriptor message, ReadOnlyMemory<byte> bytes) =>
        "{" + string.Join(',', Read(message, bytes).Select(static found =>
        {
            string[] values = [.. found.Values.Select(value => found.Field.FieldType switch
            {
                FieldType.Message => Json(found.Field.MessageType, value.Bytes),
                FieldType.String or FieldType.Bytes when IsSecret(found.Field) => $"\"{Hidden}\"",
                FieldType.String => GoJson.Quote(GoString.Decode(value.Bytes.Span)),
                FieldType.Bytes => Base64(value.Bytes.Span),
                FieldType.Enum when found.Field.EnumType.FindValueByNumber((int)value.Number) is { } named => $"\"{named.Name}\"",
                _ => Number(found.Field, value.Number),
            })];
            return $"\"{found.Field.Name}\":{(found.Field.IsRepeated ? $"[{string.Join(',', values)}]" : values[^1])}";
        })) + "}";

    public static string Base64(ReadOnlySpan<byte> bytes) => $"\"{Convert.ToBase64String(bytes)}\"";

    /// <summary>Protobuf's quotes, which write what is not ASCII in octal digits.</summary>
    public static string Quote(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder("\"");
        foreach (byte value in bytes)
        {
            text.Append(value switch
            {
                (byte)'\n' => "\\n",
                (byte)'\r' => "\\r",
                (byte)'\t' => "\\t",
                (byte)'"' => "\\\"",
                (byte)'\\' => @"\\",
                >= 0x20 and < 0x7f => $"{(char)value}",
                _ => $"\\{value >> 6}{(value >> 3) & 7}{value & 7}",
            });
        }
        return text.Append('"').ToString();
    }

    private static bool IsSecret(FieldDescriptor field) => field.Name is "password" or "hashedPassword";

    private static string Number(FieldDescriptor field, ulong value) => field.FieldType switch
    {
        FieldType.Bool => value != 0 ? "true" : "false",
        FieldType.Enum => field.EnumType.FindValueByNumber((int)value)?.Name ?? $"{(int)value}",
        FieldType.UInt64 or FieldType.UInt32 => $"{value}",
        _ => $"{(long)value}",
    };

    /// <summary>The fields that are set, in the order of the contract. Unknown ones are left out.</summary>
    private static IEnumerable<(FieldDescriptor Field, List<FieldValue> Values)> Read(MessageDescriptor message, ReadOnlyMemory<byte> bytes)
    {
        Dictionary<int, List<FieldValue>> found = [];
        var reader = new WireReader(bytes.Span);
        while (reader.TryReadTag(out int number, out WireType type))
        {
            if (message.FindFieldByNumber(number) is not { } field || type is WireType.Fixed32 or WireType.Fixed64)
            {
                reader.Skip(type);
                continue;
            }
            if (!found.TryGetValue(number, out List<FieldValue>? values))
                found.Add(number, values = []);
            bool isText = field.FieldType is FieldType.Message or FieldType.String or FieldType.Bytes;
            if (type == WireType.Varint && !isText)
                values.Add(new FieldValue(reader.ReadVarint(type), default));
            else if (isText)
                values.Add(new FieldValue(0, bytes[reader.ReadRange(type)]));
            else
                AddPacked(values, reader.ReadBytes(type));
        }
        return message.Fields.InDeclarationOrder().Where(field => found.ContainsKey(field.FieldNumber)).Select(field => (field, found[field.FieldNumber]));
    }

    private static void AddPacked(List<FieldValue> values, ReadOnlySpan<byte> list)
    {
        var numbers = new WireReader(list);
        while (numbers.HasMore)
            values.Add(new FieldValue(numbers.ReadPackedVarint(), default));
    }
}
