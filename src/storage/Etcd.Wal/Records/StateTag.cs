using Etcd.Protocol.Wire;

namespace Etcd.Wal.Records;

/// <summary>A random number that every hard state of one log carries in a field of its own (docs/formats/disk.md#torn-tail). No client
/// learns it, so a stored value cannot pass for one of the log's hard states.</summary>
internal static class StateTag
{
    /// <summary>Of a hard state that Go's etcd or a tool has written.</summary>
    public const ulong None = 0;

    /// <summary>Most bytes that <see cref="Write"/> can write.</summary>
    public const int MaxSize = 12;

    private const int Field = 1001;

    public static void Write(ulong tag, ref WireWriter writer) => writer.WriteOptional(Field, (long)tag);

    /// <exception cref="WireFormatException">The bytes are not a hard state.</exception>
    public static ulong Read(ReadOnlySpan<byte> hardState)
    {
        var reader = new WireReader(hardState);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == Field)
                return reader.ReadVarint(type);
            reader.Skip(type);
        }
        return None;
    }
}
