using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Gateway;

/// <summary>Turns a JSON request, in every spelling that Go's gateway takes, into the protobuf that a gRPC client would have sent.</summary>
/// <remarks>It reads the text once, without recursion, and builds no object for a value. So time and memory follow the size of the text,
/// which <see cref="JsonObjectReader"/> has reserved memory for, however many operations it has and however deep they are. The JSON
/// reader of the protobuf library is stricter, copies a value many times, and reads numbers as floating point: a lease id beyond 2^53
/// would become another lease.</remarks>
internal ref struct RequestJson
{
    /// <summary>Most peer URLs or filters in one request, for which the handlers build objects. A transaction's lists are counted on its
    /// bytes, by <c>--max-txn-ops</c>.</summary>
    public const int MaxListedValues = 10_000;

    private const NumberStyles Numbers = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    private readonly ReadOnlySpan<byte> _json;
    private readonly NestedWriter _output;
    private readonly Stack<OpenMessage> _outer = new();
    private Utf8JsonReader _reader;
    private OpenMessage _message;
    private int _listedValues;

    private RequestJson(ReadOnlySpan<byte> json)
    {
        _json = json.TrimStart(" \t\r\n"u8);
        _reader = new Utf8JsonReader(_json, new JsonReaderOptions { MaxDepth = GatewayJson.MaxDepth });
        // An inner object takes at least its braces and a comma.
        _output = new NestedWriter(_json.Length, mostMessages: Math.Min(_json.Count((byte)'{'), _json.Length / 3));
    }

    /// <exception cref="JsonException">The text is not JSON, or a value does not fit its field; the message is Go's.</exception>
    public static byte[] Read(ReadOnlySpan<byte> json, MessageDescriptor type) => new RequestJson(json).ReadRequest(type);

    private byte[] ReadRequest(MessageDescriptor type)
    {
        _reader.Read();
        Expect(JsonTokenType.StartObject);
        _message = new OpenMessage(type);
        while (_reader.Read())
        {
            if (_reader.TokenType == JsonTokenType.PropertyName)
            {
                ReadProperty();
            }
            else if (_reader.TokenType == JsonTokenType.EndArray)
            {
                _message.List = null;
            }
            else if (_message.List is { } list)
            {
                ReadElement(list);
            }
            else if (_outer.TryPop(out _message))
            {
                _output.EndMessage();
            }
        }
        return _output.ToArray();
    }

    private void ReadProperty()
    {
        FieldDescriptor? field = FindField();
        _reader.Read();
        // Compat: Go's gateway ignores unknown fields, null, and unknown names of an enumeration.
        if (field is null || _reader.TokenType == JsonTokenType.Null || (!field.IsRepeated && IsUnknownEnumName(field)))
        {
            _reader.Skip();
            return;
        }
        if (field.IsRepeated)
        {
            Expect(JsonTokenType.StartArray);
            _message.List = field;
            return;
        }
        // All fields of a oneof count as its first.
        ulong bit = 1UL << (field.ContainingOneof?.Fields[0] ?? field).Index;
        bool isAgain = (_message.SeenFields & bit) != 0;
        _message.SeenFields |= bit;
        if (isAgain && field.ContainingOneof is { } union)
            throw new JsonException($"Multiple values specified for oneof {union.Name}");
        if (isAgain && field.FieldType == FieldType.Message)
            throw MisfitValue.Duplicate(_json, _reader, field);
        ReadValue(field, writesDefault: isAgain || field.HasPresence);
    }

    private void ReadElement(FieldDescriptor list)
    {
        if (list.FieldType != FieldType.Message && ++_listedValues > MaxListedValues)
            throw new JsonException($"{list.JsonName} has more than {MaxListedValues} values");
        if (!IsUnknownEnumName(list))
            ReadValue(list, writesDefault: true);
    }

    /// <param name="writesDefault">Whether zero or an empty text has a meaning here, so that it cannot be left out.</param>
    private void ReadValue(FieldDescriptor field, bool writesDefault)
    {
        if (field.FieldType == FieldType.Message)
        {
            Expect(JsonTokenType.StartObject);
            _output.BeginMessage(field.FieldNumber);
            _outer.Push(_message);
            _message = new OpenMessage(field.MessageType);
        }
        else if (field.FieldType is FieldType.Bytes or FieldType.String)
        {
            if (_reader.TokenType != JsonTokenType.String || !TryReadBytes(field, out ReadOnlySpan<byte> bytes))
                throw MisfitValue.Of(_json, _reader, field);
            if (writesDefault || !bytes.IsEmpty)
                _output.Write(field.FieldNumber, bytes);
        }
        else
        {
            ulong number = ReadNumber(field) ?? throw MisfitValue.Of(_json, _reader, field);
            if (writesDefault || number != 0)
                _output.Write(field.FieldNumber, number);
        }
    }

    private readonly FieldDescriptor? FindField()
    {
        IList<FieldDescriptor> fields = _message.Type.Fields.InDeclarationOrder();
        for (int i = 0; i < fields.Count; i++)
        {
            if (_reader.ValueTextEquals(fields[i].Name) || _reader.ValueTextEquals(fields[i].JsonName))
                return fields[i];
        }
        return null;
    }

    private readonly void Expect(JsonTokenType bracket)
    {
        if (_reader.TokenType != bracket)
            throw MisfitValue.NotStructured(_json, _reader);
    }

    private ulong? ReadNumber(FieldDescriptor field) => (field.FieldType, _reader.TokenType) switch
    {
        (FieldType.Bool, JsonTokenType.True) => 1,
        (FieldType.Bool, JsonTokenType.False) => 0,
        (FieldType.Enum, JsonTokenType.String) => (ulong)field.EnumType.FindValueByName(_reader.GetString()).Number,
        (FieldType.Int64, _) when ReadInteger() is >= long.MinValue and <= long.MaxValue and { } number => (ulong)(long)number,
        (FieldType.UInt64, _) when ReadInteger() is >= ulong.MinValue and <= ulong.MaxValue and { } number => (ulong)number,
        (FieldType.Enum or FieldType.Int32, _) when ReadInteger() is >= int.MinValue and <= int.MaxValue and { } number =>
            (ulong)(long)number,
        (FieldType.UInt32, _) when ReadInteger() is >= uint.MinValue and <= uint.MaxValue and { } number => (ulong)number,
        _ => null,
    };

    private readonly decimal? ReadInteger() => _reader.TokenType is JsonTokenType.Number or JsonTokenType.String
        && decimal.TryParse(ReadText(), Numbers, CultureInfo.InvariantCulture, out decimal number) && decimal.IsInteger(number)
            ? number
            : null;

    private readonly ReadOnlySpan<byte> ReadText()
    {
        if (!_reader.ValueIsEscaped)
            return _reader.ValueSpan;
        byte[] text = new byte[_reader.ValueSpan.Length];
        return text.AsSpan(0, _reader.CopyString(text));
    }

    /// <summary>Base64 may be standard or URL-safe, with padding or without.</summary>
    private readonly bool TryReadBytes(FieldDescriptor field, out ReadOnlySpan<byte> bytes)
    {
        bytes = ReadText();
        if (field.FieldType == FieldType.String)
            return true;
        Span<byte> standard = new byte[bytes.Length + 3];
        bytes.Replace(standard, (byte)'-', (byte)'+');
        standard.Replace((byte)'_', (byte)'/');
        standard[bytes.Length..].Fill((byte)'=');
        // The decoder skips line breaks, so they do not count for the padding.
        int letters = bytes.Length - bytes.CountAny(" \t\r\n"u8);
        OperationStatus status = Base64.DecodeFromUtf8InPlace(standard[..(bytes.Length + (-letters & 3))], out int length);
        bytes = standard[..length];
        return status == OperationStatus.Done;
    }

    private readonly bool IsUnknownEnumName(FieldDescriptor field) => field.FieldType == FieldType.Enum
        && _reader.TokenType == JsonTokenType.String && field.EnumType.FindValueByName(_reader.GetString()) is null;

    /// <param name="SeenFields">One bit for each field that has had a value, by its place in the contract.</param>
    /// <param name="List">The repeated field whose array is open.</param>
    private record struct OpenMessage(MessageDescriptor Type, ulong SeenFields = 0, FieldDescriptor? List = null);
}
