using System.Buffers;
using Etcd.Protocol.Wire;

namespace Etcd.Api.Gateway;

/// <summary>Writes protobuf whose inner messages are begun before their lengths are known.</summary>
/// <remarks>It keeps the lengths apart and puts them in at the end, so a byte is copied once, however deep it lies.</remarks>
/// <param name="expectedBytes">The first size of the buffer.</param>
/// <param name="mostMessages">How many inner messages there can be.</param>
internal sealed class NestedWriter(int expectedBytes, int mostMessages)
{
    /// <summary>A tag and a number or length, both of the largest size.</summary>
    private const int MaxHeadBytes = 15;

    private readonly ArrayBufferWriter<byte> _fields = new(expectedBytes + MaxHeadBytes);
    // For each inner message, in the order in which they begin: where in _fields its length belongs, and that length.
    private readonly List<(int Position, int Length)> _lengths = new(mostMessages);
    private readonly Stack<(int Index, int Start)> _open = new();
    private int _lengthBytes;

    private int Size => _fields.WrittenCount + _lengthBytes;

    public void Write(int field, ulong number)
    {
        var writer = new WireWriter(_fields.GetSpan(MaxHeadBytes));
        writer.WriteField(field, number);
        _fields.Advance(writer.BytesWritten);
    }

    public void Write(int field, ReadOnlySpan<byte> value)
    {
        var writer = new WireWriter(_fields.GetSpan(WireWriter.BytesFieldSize(field, value.Length)));
        writer.WriteField(field, value);
        _fields.Advance(writer.BytesWritten);
    }

    public void BeginMessage(int field)
    {
        var writer = new WireWriter(_fields.GetSpan(MaxHeadBytes));
        writer.WriteVarint(((ulong)field << 3) | (ulong)WireType.LengthDelimited);
        _fields.Advance(writer.BytesWritten);
        _open.Push((_lengths.Count, Size));
        _lengths.Add((_fields.WrittenCount, 0));
    }

    public void EndMessage()
    {
        (int index, int start) = _open.Pop();
        int length = Size - start;
        _lengths[index] = (_lengths[index].Position, length);
        _lengthBytes += WireWriter.VarintSize((ulong)length);
    }

    public byte[] ToArray()
    {
        byte[] message = new byte[Size];
        var writer = new WireWriter(message);
        int copied = 0;
        foreach ((int position, int length) in _lengths)
        {
            writer.WriteRaw(_fields.WrittenSpan[copied..position]);
            writer.WriteVarint((ulong)length);
            copied = position;
        }
        writer.WriteRaw(_fields.WrittenSpan[copied..]);
        return message;
    }
}
