using System.Buffers;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Etcd.Protocol.Wire;

/// <summary>Removes the fields that Go's etcd ignores. From 3.5 on it copies them from a request into the log as they are, and
/// those in the options of a new user into the database.</summary>
/// <remarks>It accepts more there than our readers: groups, also with the wrong end; tags and numbers that overflow; and in 3.7, known
/// fields of the wrong type.</remarks>
public static class UnknownFields
{
    private const int StartGroup = 3, EndGroup = 4, MaxVarintBytes = 10;

    /// <summary>Enough for the deepest transaction that is applied, which has two messages for each level.</summary>
    private const int MaxDepth = 1030;

    /// <summary>Decodes a message that Go's etcd may have written. Its unknown fields are kept if protobuf's parser accepts them.</summary>
    /// <exception cref="InvalidProtocolBufferException">A known field is malformed, or an unknown one has no end.</exception>
    public static T Parse<T>(MessageParser<T> parser, ReadOnlySpan<byte> message)
        where T : IMessage<T>, new()
    {
        try
        {
            return parser.ParseFrom(message);
        }
        catch (InvalidProtocolBufferException)
        {
            return parser.ParseFrom(Remove(message.ToArray(), new T().Descriptor).Span);
        }
    }

    /// <summary>Encodes the known fields of a decoded message. Protobuf's parser counts a field of the wrong type as unknown.</summary>
    public static byte[] EncodeKnown<T>(T message)
        where T : IMessage<T>, new() =>
        new MessageParser<T>(static () => new T()).WithDiscardUnknownFields(true).ParseFrom(message.ToByteArray()).ToByteArray();

    /// <param name="type">A message of etcd's log or database. Those have no packed lists and no numbers of a fixed size.</param>
    /// <returns>The message itself if Go's etcd cannot decode it either.</returns>
    public static ReadOnlyMemory<byte> Remove(ReadOnlyMemory<byte> message, MessageDescriptor type)
    {
        try
        {
            return KeepKnown(message.Span, type, MaxDepth);
        }
        catch (WireFormatException)
        {
            return message;
        }
    }

    private static ReadOnlyMemory<byte> KeepKnown(ReadOnlySpan<byte> rest, MessageDescriptor type, int depthLeft)
    {
        Require(depthLeft > 0);
        var known = new ArrayBufferWriter<byte>();
        while (!rest.IsEmpty)
        {
            ReadOnlySpan<byte> start = rest;
            ulong tag = TakeVarint(ref rest);
            Require((int)(tag >> 3) > 0);
            ReadOnlySpan<byte> value = TakeValue(ref rest, tag);
            if (type.FindFieldByNumber((int)(tag >> 3)) is not { } field || (WireType)(tag & 7) != WireTypeOf(field))
                continue;
            if (field.FieldType != FieldType.Message)
            {
                known.Write(start[..^rest.Length]);
                continue;
            }
            ReadOnlySpan<byte> inner = KeepKnown(value, field.MessageType, depthLeft - 1).Span;
            var writer = new WireWriter(known.GetSpan(WireWriter.BytesFieldSize(field.FieldNumber, inner.Length)));
            writer.WriteField(field.FieldNumber, inner);
            known.Advance(writer.BytesWritten);
        }
        return known.WrittenMemory;
    }

    private static WireType WireTypeOf(FieldDescriptor field) =>
        field.FieldType is FieldType.Message or FieldType.Bytes or FieldType.String ? WireType.LengthDelimited : WireType.Varint;

    /// <returns>Empty for a varint or a group.</returns>
    private static ReadOnlySpan<byte> TakeValue(scoped ref ReadOnlySpan<byte> rest, ulong tag)
    {
        for (int openGroups = 0; ; tag = TakeVarint(ref rest))
        {
            ulong length = 0;
            switch ((int)(tag & 7))
            {
                case (int)WireType.Varint: TakeVarint(ref rest); break;
                case (int)WireType.LengthDelimited: length = TakeVarint(ref rest); break;
                case (int)WireType.Fixed64: length = sizeof(ulong); break;
                case (int)WireType.Fixed32: length = sizeof(uint); break;
                case StartGroup: openGroups++; break;
                case EndGroup when openGroups > 0: openGroups--; break;
                default: throw Malformed();
            }
            Require(length <= (ulong)rest.Length);
            ReadOnlySpan<byte> value = rest[..(int)length];
            rest = rest[(int)length..];
            if (openGroups == 0)
                return value;
        }
    }

    private static ulong TakeVarint(ref ReadOnlySpan<byte> rest)
    {
        int length = rest.IndexOfAnyInRange((byte)0, (byte)0x7F) + 1;
        Require(length is > 0 and <= MaxVarintBytes);
        ulong value = 0;
        for (int i = 0; i < length; i++)
            value |= (ulong)(rest[i] & 0x7F) << (7 * i);
        rest = rest[length..];
        return value;
    }

    private static void Require(bool isWellFormed)
    {
        if (!isWellFormed)
            throw Malformed();
    }

    private static WireFormatException Malformed() => new("proto: a field cannot be skipped");
}
