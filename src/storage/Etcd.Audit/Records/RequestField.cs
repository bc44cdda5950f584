using Etcd.Protocol.Wire;

namespace Etcd.Audit.Records;

internal enum FieldKind
{
    Text,

    /// <summary>A repeated field. Logins in the URLs are hidden.</summary>
    Urls,

    /// <summary>Of a member or a lease, in hex.</summary>
    Id,
    Number,

    /// <summary>An enum or a flag.</summary>
    Choice,
    Key,

    /// <summary>A key, and the end of its range in the next field.</summary>
    Range,
}

/// <summary>A field of a request that may be recorded. What has no such row is never read, so no value, password or token is.</summary>
/// <param name="Number">In the protobuf message.</param>
/// <param name="Detail">Under which name it is recorded; not for keys.</param>
internal sealed record RequestField(int Number, FieldKind Kind, Detail Detail = default)
{
    /// <summary>The number of the message field that it is nested in; 0 if it is not nested.</summary>
    public int Inside { get; init; }

    /// <summary>For <see cref="FieldKind.Choice"/>, by value.</summary>
    public string[] Names { get; init; } = [];

    /// <summary>For keys and ranges.</summary>
    public KeyUse Use { get; init; }

    /// <summary>Its last occurrence counts, as for every decoder, and nested messages that occur twice are merged.</summary>
    /// <param name="offset">1 for the field that follows it.</param>
    /// <exception cref="WireFormatException">The request is malformed.</exception>
    public ReadOnlySpan<byte> Find(ReadOnlySpan<byte> request, out ulong number, int offset = 0)
    {
        ReadOnlySpan<byte> bytes = default;
        number = 0;
        if (Inside == 0)
            return FindLast(request, Number + offset, bytes, ref number);
        var reader = new WireReader(request);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == Inside && type == WireType.LengthDelimited)
                bytes = FindLast(reader.ReadBytes(type), Number + offset, bytes, ref number);
            else
                reader.Skip(type);
            // A watch request is a oneof: a cancel or progress request discards the create request before it.
            if (Use == KeyUse.Watch && field is 2 or 3 && type == WireType.LengthDelimited)
                bytes = default;
        }
        return bytes;
    }

    private static ReadOnlySpan<byte> FindLast(ReadOnlySpan<byte> message, int wanted, ReadOnlySpan<byte> bytes, scoped ref ulong number)
    {
        var reader = new WireReader(message);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == wanted && type == WireType.LengthDelimited)
                bytes = reader.ReadBytes(type);
            else if (field == wanted && type == WireType.Varint)
                number = reader.ReadVarint(type);
            else
                reader.Skip(type);
        }
        return bytes;
    }
}
