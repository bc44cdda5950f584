using Etcd.Http.Blocks;
using Etcd.Http.Http2.Frames;

namespace Etcd.Http.Http2.Headers;

/// <summary>Joins the frames of a header block: one HEADERS frame and any CONTINUATION frames (RFC 9113 §4.3).</summary>
internal sealed class HeaderBlock(int maxBytes, ConnectionMemory memory)
{
    /// <summary>Part of what every connection takes.</summary>
    private const int UsualBytes = 4096;

    /// <summary>The decoder, too, keeps its buffer and the fields of the last block.</summary>
    private const int Copies = 5;

    private byte[] _bytes = new byte[256];
    private int _length;
    // Payloads and frame headers: empty frames count, because a client could send them for ever.
    private int _charged;

    /// <summary>Its last frame has not arrived yet; no other frame may come before it (RFC 9113 §4.3).</summary>
    public bool IsOpen { get; private set; }

    public int StreamId { get; private set; }

    /// <summary>The client sends nothing more on this stream.</summary>
    public bool EndsStream { get; private set; }

    /// <inheritdoc cref="FrameRules.DependsOnItself"/>
    public bool DependsOnItself { get; private set; }

    public ReadOnlySpan<byte> Bytes => _bytes.AsSpan(0, _length);

    public void Begin(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        FrameRules.RequireStream(frame, isStream: true);
        StreamId = frame.StreamId;
        EndsStream = frame.Has(FrameFlags.EndStream);
        (_length, _charged) = (0, 0);
        bool hasPriority = frame.Has(FrameFlags.Priority);
        DependsOnItself = hasPriority && FrameRules.DependsOnItself(frame, payload);
        Add(frame, hasPriority ? payload[FrameRules.PriorityBytes..] : payload);
    }

    public void Continue(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        // RFC 9113 §6.10.
        if (!IsOpen)
            throw new ConnectionError(ErrorCode.ProtocolError, "a CONTINUATION frame without a HEADERS frame before it");
        Add(frame, payload);
    }

    private void Add(in FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        _charged += FrameHeader.Size + payload.Length;
        // RFC 9113 §10.5.1.
        if (_charged > maxBytes)
            throw new ConnectionError(ErrorCode.EnhanceYourCalm, $"a header block has more than {maxBytes} bytes");
        if (_length + payload.Length > _bytes.Length)
        {
            int countedBytes = Math.Max(_bytes.Length, UsualBytes);
            Array.Resize(ref _bytes, Math.Max(_length + payload.Length, _bytes.Length * 2));
            if (_bytes.Length > countedBytes)
                memory.Add(Copies * (_bytes.Length - countedBytes));
        }
        payload.CopyTo(_bytes.AsSpan(_length));
        _length += payload.Length;
        IsOpen = !frame.Has(FrameFlags.EndHeaders);
    }
}
