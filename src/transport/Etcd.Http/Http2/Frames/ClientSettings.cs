using System.Buffers.Binary;

namespace Etcd.Http.Http2.Frames;

/// <summary>The settings of a client that concern a server that never pushes; null: unchanged.</summary>
internal readonly record struct ClientSettings(int? HeaderTableBytes, int? StreamWindowBytes)
{
    private const int EntryBytes = 6;
    private const int HeaderTableSize = 1, EnablePush = 2, InitialWindowSize = 4, MaxFrameSize = 5;

    /// <exception cref="ConnectionError">The payload is malformed, or a setting has a value that it must not have.</exception>
    public static ClientSettings Read(ReadOnlySpan<byte> payload)
    {
        // RFC 9113 §6.5.
        if (payload.Length % EntryBytes != 0)
            throw new ConnectionError(ErrorCode.FrameSizeError, "the length of a SETTINGS frame is not a multiple of 6");
        ClientSettings settings = default;
        for (; !payload.IsEmpty; payload = payload[EntryBytes..])
        {
            uint value = BinaryPrimitives.ReadUInt32BigEndian(payload[2..]);
            // RFC 9113 §6.5.2 has the limits of each.
            switch (BinaryPrimitives.ReadUInt16BigEndian(payload))
            {
                case HeaderTableSize:
                    settings = settings with { HeaderTableBytes = (int)Math.Min(value, int.MaxValue) };
                    break;
                case EnablePush when value > 1:
                    throw new ConnectionError(ErrorCode.ProtocolError, "ENABLE_PUSH is neither 0 nor 1");
                case InitialWindowSize when value > int.MaxValue:
                    throw new ConnectionError(ErrorCode.FlowControlError, "INITIAL_WINDOW_SIZE is above 2^31-1");
                case InitialWindowSize:
                    settings = settings with { StreamWindowBytes = (int)value };
                    break;
                // We never send frames larger than the smallest limit that a client may have.
                case MaxFrameSize when value is < FrameHeader.MaxPayloadBytes or > 0xffffff:
                    throw new ConnectionError(ErrorCode.ProtocolError, "MAX_FRAME_SIZE is not between 2^14 and 2^24-1");
            }
        }
        return settings;
    }
}
