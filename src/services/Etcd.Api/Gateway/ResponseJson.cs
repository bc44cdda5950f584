using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Etcd.Foundation;
using Etcd.Protocol.Wire;
using Google.Protobuf.Reflection;

namespace Etcd.Api.Gateway;

/// <summary>Turns one encoded response into JSON piece by piece, so that an answer of any size needs the memory of one piece.</summary>
/// <remarks>The protobuf library formats whole messages only. This relies on what our own encoders do: the elements of a repeated field
/// follow each other, and no other field comes twice.</remarks>
internal sealed class ResponseJson : IDisposable
{
    /// <summary>A tag and a number or length, both of the largest size.</summary>
    private const int MaxHeadBytes = 15;

    private readonly IBufferWriter<byte> _output;
    private readonly Utf8JsonWriter _json;
    private readonly bool _isPart;
    private readonly int _messageBytes;
    private readonly Stack<OpenMessage> _outer = new();
    private OpenMessage _message;
    private int _position;
    // Of the field of type bytes that is being written.
    private int _valueBytesLeft;

    /// <param name="isPart">One of many: wrapped as <c>{"result":…}</c>, a line of its own.</param>
    public ResponseJson(IBufferWriter<byte> output, MessageDescriptor type, int messageBytes, bool isPart)
    {
        (_output, _messageBytes, _isPart) = (output, messageBytes, isPart);
        _json = new Utf8JsonWriter(output, GatewayJson.Compact);
        _message = new OpenMessage(JsonField.Of(type), messageBytes, List: null);
        _json.WriteStartObject();
        if (isPart)
            _json.WriteStartObject("result"u8);
    }

    /// <summary>The whole message is written.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Converts the next bytes of the message, which may end anywhere.</summary>
    /// <returns>How many it has used; the others must be given again, with what follows them.</returns>
    public int Write(ReadOnlySpan<byte> bytes)
    {
        int start = _position;
        while (!IsComplete && TryWriteNext(bytes[(_position - start)..]))
        {
        }
        _json.Flush();
        if (IsComplete && _isPart)
            _output.Write("\n"u8);
        return _position - start;
    }

    /// <summary>Converts the bytes in a buffer, and leaves there those that must be given again.</summary>
    public void Take(ArrayBufferWriter<byte> encoded)
    {
        byte[] unused = encoded.WrittenSpan[Write(encoded.WrittenSpan)..].ToArray();
        encoded.ResetWrittenCount();
        encoded.Write(unused);
    }

    public void Dispose() => _json.Dispose();

    private bool TryWriteNext(ReadOnlySpan<byte> bytes)
    {
        if (_valueBytesLeft > 0)
            return TryContinueValue(bytes[..Math.Min(bytes.Length, _valueBytesLeft)]);
        if (_position < _message.End)
            return bytes.Length >= Math.Min(MaxHeadBytes, _messageBytes - _position) && TryWriteField(bytes);
        EndList();
        _json.WriteEndObject();
        IsComplete = !_outer.TryPop(out _message);
        if (IsComplete && _isPart)
            _json.WriteEndObject();
        return true;
    }

    private bool TryContinueValue(ReadOnlySpan<byte> part)
    {
        if (part.Length < _valueBytesLeft)
            part = part[..^(part.Length % 3)]; // Base64 encodes three bytes at a time.
        if (part.IsEmpty)
            return false;
        _position += part.Length;
        _valueBytesLeft -= part.Length;
        _json.WriteBase64StringSegment(part, isFinalSegment: _valueBytesLeft == 0);
        return true;
    }

    private bool TryWriteField(ReadOnlySpan<byte> bytes)
    {
        var reader = new WireReader(bytes);
        reader.TryReadTag(out int fieldNumber, out WireType layout);
        Invariant.Holds(layout is WireType.Varint or WireType.LengthDelimited, $"field {fieldNumber} of a response has wire type {layout}");
        _message.Fields.TryGetValue(fieldNumber, out JsonField? field);
        ulong number = reader.ReadPackedVarint(); // The value, or its length.
        int wholeBytes = layout == WireType.LengthDelimited && field?.Descriptor.FieldType is null or FieldType.String ? (int)number : 0;
        if (bytes.Length - reader.Position < wholeBytes)
            return false;
        _position += reader.Position + wholeBytes;
        if (field is null || (number == 0 && !field.IsRepeated && !field.Descriptor.HasPresence))
            return true;
        WriteName(field);
        WriteValue(field, number, bytes.Slice(reader.Position, wholeBytes));
        return true;
    }

    private void WriteName(JsonField field)
    {
        if (field == _message.List)
            return;
        EndList();
        _json.WritePropertyName(field.Name);
        if (!field.IsRepeated)
            return;
        _json.WriteStartArray();
        _message.List = field;
    }

    private void WriteValue(JsonField field, ulong number, ReadOnlySpan<byte> text)
    {
        switch (field.Descriptor.FieldType)
        {
            case FieldType.Message:
                _json.WriteStartObject();
                _outer.Push(_message);
                _message = new OpenMessage(field.Fields, _position + (int)number, List: null);
                break;
            case FieldType.Bytes when number > 0: _valueBytesLeft = (int)number; break;
            case FieldType.Bytes or FieldType.String: _json.WriteStringValue(Encoding.UTF8.GetString(text)); break;
            case FieldType.Bool: _json.WriteBooleanValue(number != 0); break;
            case FieldType.Int64: WriteQuoted((long)number); break;
            case FieldType.UInt64: WriteQuoted(number); break;
            case FieldType.Enum when field.Descriptor.EnumType.FindValueByNumber((int)number) is { } named:
                _json.WriteStringValue(named.Name);
                break;
            default: _json.WriteNumberValue((long)number); break;
        }
    }

    private void WriteQuoted<T>(T number)
        where T : IUtf8SpanFormattable
    {
        const int MaxCharacters = 20;
        Span<byte> text = stackalloc byte[MaxCharacters];
        number.TryFormat(text, out int length, format: default, CultureInfo.InvariantCulture);
        _json.WriteStringValue(text[..length]);
    }

    private void EndList()
    {
        if (_message.List is not null)
            _json.WriteEndArray();
        _message.List = null;
    }

    /// <param name="End">Position in the response at which it ends.</param>
    /// <param name="List">The repeated field whose array is open.</param>
    private record struct OpenMessage(Dictionary<int, JsonField> Fields, int End, JsonField? List);
}
