using System.Buffers.Binary;

namespace Etcd.Networking;

/// <summary>Whether an HTTP/2 client wants the preface of a member that is not ready (docs/adr/0069).</summary>
/// <remarks>A stock gRPC client uses every member that sends its preface, so such a member stays silent. Our client asks for the preface
/// with a setting of its own, which other servers ignore (RFC 9113 §6.5.2). A client's first bytes are:
/// <code>
/// "PRI * HTTP/2.0…" (24) | length (3) type (1) flags (1) stream (4) | settings: id (2) value (4), … | further frames
/// </code></remarks>
public static class EarlyPreface
{
    private const int MagicBytes = 24, FrameHeadBytes = 9, TypeOffset = 3;
    private const byte HeadersFrame = 1, SettingsFrame = 4;

    /// <summary>The setting 0xfe7c with the value 1.</summary>
    private static ReadOnlySpan<byte> Setting => [0xfe, 0x7c, 0, 0, 0, 1];

    /// <summary>Adds the setting to a client's first bytes. Returns any other bytes as they are.</summary>
    public static ReadOnlyMemory<byte> AskFor(ReadOnlyMemory<byte> bytes)
    {
        const int SettingsOffset = MagicBytes + FrameHeadBytes;
        ReadOnlySpan<byte> start = bytes.Span;
        if (start.Length < SettingsOffset || !start.StartsWith("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8))
            return bytes;
        byte[] asking = [.. start[..SettingsOffset], .. Setting, .. start[SettingsOffset..]];
        int length = LengthOf(start[MagicBytes..]) + Setting.Length;
        BinaryPrimitives.WriteInt32BigEndian(asking.AsSpan(MagicBytes), (length << 8) | SettingsFrame);
        return asking;
    }

    /// <summary>Whether a client's first bytes have the setting, or a request. Probes and browsers send theirs without waiting.</summary>
    public static bool IsWanted(ReadOnlySpan<byte> start)
    {
        for (int frame = MagicBytes; frame + FrameHeadBytes <= start.Length; frame += FrameHeadBytes + LengthOf(start[frame..]))
        {
            byte type = start[frame + TypeOffset];
            if (type == HeadersFrame || (type == SettingsFrame && start[(frame + FrameHeadBytes)..].StartsWith(Setting)))
                return true;
        }
        return false;
    }

    private static int LengthOf(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadInt32BigEndian(frame) >>> 8;
}
