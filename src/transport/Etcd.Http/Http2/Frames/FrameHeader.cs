using System.Buffers.Binary;

namespace Etcd.Http.Http2.Frames;

internal enum FrameType : byte
{
    Data = 0,
    Headers = 1,
    Priority = 2,
    ResetStream = 3,
    Settings = 4,
    PushPromise = 5,
    Ping = 6,
    GoAway = 7,
    WindowUpdate = 8,
    Continuation = 9,
}

[Flags]
internal enum FrameFlags : byte
{
    None = 0,
    EndStream = 1,
    /// <summary>Of SETTINGS and PING.</summary>
    Ack = 1,
    EndHeaders = 4,
    Padded = 8,
    Priority = 0x20,
}

/// <summary>The nine bytes before every frame (RFC 9113 §4.1).</summary>
/// <remarks><code>
/// payload length(24) type(8) flags(8) reserved(1) stream(31), big-endian
/// </code></remarks>
internal readonly record struct FrameHeader(int PayloadBytes, FrameType Type, FrameFlags Flags, int StreamId)
{
    public const int Size = 9;

    /// <summary>Largest payload that both sides accept without a setting (RFC 9113 §4.2).</summary>
    public const int MaxPayloadBytes = 16 * 1024;

    public bool Has(FrameFlags flag) => (Flags & flag) != FrameFlags.None;

    /// <param name="bytes">At least <see cref="Size"/>.</param>
    public static FrameHeader Read(ReadOnlySpan<byte> bytes)
    {
        uint lengthAndType = BinaryPrimitives.ReadUInt32BigEndian(bytes);
        int stream = BinaryPrimitives.ReadInt32BigEndian(bytes[5..]) & int.MaxValue;
        return new FrameHeader((int)(lengthAndType >> 8), (FrameType)(byte)lengthAndType, (FrameFlags)bytes[4], stream);
    }

    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt32BigEndian(bytes, ((uint)PayloadBytes << 8) | (uint)Type);
        bytes[4] = (byte)Flags;
        BinaryPrimitives.WriteInt32BigEndian(bytes[5..], StreamId);
    }
}
