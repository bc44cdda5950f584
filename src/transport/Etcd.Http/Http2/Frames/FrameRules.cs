using System.Buffers.Binary;

namespace Etcd.Http.Http2.Frames;

/// <summary>Checks that frames of several types have in common (RFC 9113 §6).</summary>
internal static class FrameRules
{
    /// <summary>The payload of PRIORITY, and the priority fields of HEADERS.</summary>
    public const int PriorityBytes = 5;

    /// <summary>Each type of frame belongs either to a stream or to the connection, which has number 0 (RFC 9113 §6.1 to §6.10).</summary>
    public static void RequireStream(in FrameHeader frame, bool isStream)
    {
        if (frame.StreamId > 0 != isStream)
            throw Broken($"a {frame.Type} frame must not be on stream {frame.StreamId}");
    }

    /// <summary>For types of frames with a fixed length (RFC 9113 §6.3, §6.4, §6.5, §6.7, §6.9).</summary>
    public static void RequireLength(ReadOnlySpan<byte> payload, int bytes)
    {
        if (payload.Length != bytes)
            throw new ConnectionError(ErrorCode.FrameSizeError, $"a frame has {payload.Length} bytes instead of {bytes}");
    }

    /// <summary>Of DATA and HEADERS (RFC 9113 §6.1, §6.2).</summary>
    public static ReadOnlySpan<byte> WithoutPadding(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        if (!frame.Has(FrameFlags.Padded))
            return payload;
        return !payload.IsEmpty && payload[0] < payload.Length ? payload[1..^payload[0]] : throw Broken("a frame has more padding than payload");
    }

    /// <summary>Whether priority fields let a stream depend on itself (RFC 7540 §5.3.1).</summary>
    public static bool DependsOnItself(in FrameHeader frame, ReadOnlySpan<byte> priority) => priority.Length >= PriorityBytes
        ? (BinaryPrimitives.ReadInt32BigEndian(priority) & int.MaxValue) == frame.StreamId
        : throw new ConnectionError(ErrorCode.FrameSizeError, $"a {frame.Type} frame is too short for its priority fields");

    public static ConnectionError Broken(string problem) => new(ErrorCode.ProtocolError, problem);
}
