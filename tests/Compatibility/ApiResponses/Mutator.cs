using System.Collections;
using Etcd.Protocol.Wire;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ApiResponses;

/// <summary>Spoils a request of any kind: one field gets an odd value, or the encoding is one that no client library writes.</summary>
internal sealed class Mutator(SimRandom chance)
{
    /// <summary>Field 127 as a group, a group with the wrong end and a field 0, a number of 70 bits, and with a tag of 36 bits.</summary>
    public static string[] OddUnknownFields { get; } = ["fb070801fc07", "fb07000124", "f807ffffffffffffffffff7f", "f8878080800100"];

    public ByteString Spoil(IMessage request)
    {
        if (chance.Chance(4000))
            return SpoilEncoding(request.ToByteArray(), request.Descriptor);
        (IMessage Owner, FieldDescriptor Field)[] fields =
            [.. PartsOf(request).SelectMany(static part => part.Descriptor.Fields.InFieldNumberOrder().Select(field => (part, field)))];
        if (fields.Length > 0 && chance.Pick(fields) is var (owner, field))
        {
            if (field.IsRepeated || field.FieldType == FieldType.Message)
                field.Accessor.Clear(owner);
            else
                field.Accessor.SetValue(owner, OddValue(field));
        }
        return request.ToByteString();
    }

    /// <summary>The message, and all messages inside it.</summary>
    public static IEnumerable<IMessage> PartsOf(IMessage? message) => message is null ? [] : message.Descriptor.Fields.InFieldNumberOrder()
        .Where(static field => field.FieldType == FieldType.Message).Select(field => field.Accessor.GetValue(message))
        .SelectMany(static value => value is IList list ? list.Cast<IMessage?>() : [(IMessage?)value]).SelectMany(PartsOf).Prepend(message);

    private object OddValue(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Bool => chance.Chance(8000),
        FieldType.Int64 => chance.OneOf(0, 1, -1, -2, long.MinValue, long.MaxValue, 9_000_000_000, 9_000_000_001),
        FieldType.UInt64 => chance.OneOf(0UL, ulong.MaxValue),
        FieldType.Enum => Enum.ToObject(field.EnumType.ClrType, chance.OneOf(-1, 0, 1, 2, 3, 4, 99)),
        FieldType.Bytes => ByteString.CopyFrom(chance.OneOf<byte[]>([], [0], [0, 0], [0xff], [.. "x/"u8], [.. "x/003\0"u8])),
        // No request changes the user root, without whom the test could not read the databases.
        _ => chance.OneOf("", " ", "?", "YWJj", "YW\nJj", "YW Jj", "é\0", new string('p', 73), field.Name == "role" ? Call.Root : "𝄞"),
    };

    /// <summary>Spoils the message itself, or one inside it.</summary>
    private ByteString SpoilEncoding(byte[] bytes, MessageDescriptor type)
    {
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out int number, out WireType wire))
        {
            int afterTag = reader.Position;
            if (type.Fields[number].FieldType != FieldType.Message || chance.Chance(4000))
            {
                reader.Skip(wire);
                continue;
            }
            ByteString inner = SpoilEncoding(reader.ReadBytes(wire).ToArray(), type.Fields[number].MessageType);
            return ByteString.CopyFrom([.. bytes[..afterTag], .. Varint((ulong)inner.Length), .. inner, .. bytes[reader.Position..]]);
        }
        int at = chance.Below(Math.Min(bytes.Length, 60) + 1);
        ulong field = (ulong)chance.Pick([127, .. type.Fields.InFieldNumberOrder().Select(static each => each.FieldNumber)]) << 3;
        return ByteString.CopyFrom(chance.Below(8) switch
        {
            0 => bytes[..at],
            1 => [.. bytes, .. bytes],
            2 => [.. bytes, .. Varint(field), .. Varint(chance.OneOf(1UL, 256UL, 1UL << 32, (1UL << 32) + 1, ulong.MaxValue))],
            3 => [.. bytes, .. Varint(field | (ulong)WireType.LengthDelimited), 0],
            4 => [.. Varint(field + (ulong)chance.Below(8)), 0, .. bytes],
            5 => [.. bytes, .. Convert.FromHexString(chance.Pick(OddUnknownFields))],
            _ => [.. bytes[..at], (byte)chance.Below(256), .. bytes.Skip(at + 1)],
        });
    }

    private static byte[] Varint(ulong value) => value < 0x80 ? [(byte)value] : [(byte)(value | 0x80), .. Varint(value >> 7)];
}
