using System.Buffers;

namespace Etcd.Http.Http2.Frames;

/// <summary>Takes one whole frame.</summary>
/// <returns>False if that is enough for now.</returns>
internal delegate bool FrameTaker(in FrameHeader frame, ReadOnlySpan<byte> payload);

/// <summary>Cuts the bytes of a read into frames.</summary>
internal static class FrameCutter
{
    /// <param name="wantsMore">False if the taker had enough before all whole frames were taken.</param>
    /// <returns>Where the first frame begins that was not taken.</returns>
    /// <exception cref="ConnectionError">A frame is larger than allowed, or <paramref name="take"/> threw it.</exception>
    public static SequencePosition Cut(in ReadOnlySequence<byte> buffer, FrameTaker take, out bool wantsMore)
    {
        ReadOnlySequence<byte> rest = buffer;
        wantsMore = true;
        while (true)
        {
            ReadOnlySpan<byte> bytes = rest.FirstSpan;
            int taken = 0;
            while (wantsMore && bytes.Length - taken >= FrameHeader.Size)
            {
                FrameHeader frame = ReadHeader(bytes[taken..]);
                int end = taken + FrameHeader.Size + frame.PayloadBytes;
                if (end > bytes.Length)
                    break;
                wantsMore = take(frame, bytes[(taken + FrameHeader.Size)..end]);
                taken = end;
            }
            rest = rest.Slice(taken);
            if (!wantsMore)
                return rest.Start;
            // The next frame may lie completely in the next piece of memory.
            if (taken == 0 && (rest.IsSingleSegment || !TryTakeSplit(ref rest, take, ref wantsMore)))
                return rest.Start;
        }
    }

    /// <summary>Takes a frame that lies in several pieces of memory.</summary>
    private static bool TryTakeSplit(ref ReadOnlySequence<byte> rest, FrameTaker take, ref bool wantsMore)
    {
        if (rest.Length < FrameHeader.Size)
            return false;
        Span<byte> header = stackalloc byte[FrameHeader.Size];
        rest.Slice(0, FrameHeader.Size).CopyTo(header);
        FrameHeader frame = ReadHeader(header);
        int bytes = FrameHeader.Size + frame.PayloadBytes;
        if (rest.Length < bytes)
            return false;
        byte[] whole = ArrayPool<byte>.Shared.Rent(bytes);
        rest.Slice(0, bytes).CopyTo(whole);
        wantsMore = take(frame, whole.AsSpan(FrameHeader.Size, frame.PayloadBytes));
        ArrayPool<byte>.Shared.Return(whole);
        rest = rest.Slice(bytes);
        return true;
    }

    private static FrameHeader ReadHeader(ReadOnlySpan<byte> bytes)
    {
        FrameHeader frame = FrameHeader.Read(bytes);
        // RFC 9113 §4.2.
        return frame.PayloadBytes <= FrameHeader.MaxPayloadBytes
            ? frame
            : throw new ConnectionError(ErrorCode.FrameSizeError, $"a frame has {frame.PayloadBytes} bytes; {FrameHeader.MaxPayloadBytes} are allowed");
    }
}
