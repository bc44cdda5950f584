using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Gateway;

/// <summary>Sends each response over a WebSocket as exactly one text frame, as Go's etcd does. Clients such as Vitastor parse each frame
/// alone.</summary>
/// <remarks>.NET's WebSocket would need a whole frame in a buffer that does not count for the connection. Here a frame leaves in
/// parts. In the pipe, each message follows its length, which has eight bytes.</remarks>
internal sealed class SocketFrames(HttpContext socket, SocketTransport transport, PipeOptions options)
{
    // RFC 6455 §5.2: the final frame of a text message, and the marks of a length in two or eight more bytes.
    private const byte WholeText = 0x81, ShortLength = 126, LongLength = 127;

    private const int FirstPartBytes = 2048;

    private readonly Pipe _pipe = new(options);
    private readonly byte[] _firstPart = new byte[FirstPartBytes];

    /// <summary>Takes the bytes of the message that was begun.</summary>
    public PipeWriter Writer => _pipe.Writer;

    /// <summary>Begins a frame. The caller then writes exactly so many bytes, and may flush in between.</summary>
    public void BeginMessage(long bytes)
    {
        BinaryPrimitives.WriteInt64BigEndian(Writer.GetSpan(sizeof(long)), bytes);
        Writer.Advance(sizeof(long));
    }

    /// <summary>Sends frames until <see cref="Writer"/> is complete.</summary>
    /// <param name="ending">Ends the sending between two frames.</param>
    /// <param name="givingUp">Also ends a frame, which resets the connection.</param>
    public async Task SendAsync(CancellationToken ending, CancellationToken givingUp)
    {
        while (TryTakeLength(await _pipe.Reader.ReadAtLeastAsync(sizeof(long), ending), out long bytes))
        {
            await transport.WriteLock.WaitAsync(givingUp);
            try
            {
                for (int headBytes = WriteHead(_firstPart, bytes); bytes > 0; headBytes = 0)
                    bytes -= await SendPartAsync(headBytes, bytes, givingUp);
            }
            finally
            {
                // The client would take whatever follows for the rest of this frame.
                if (bytes > 0)
                    socket.Abort();
                transport.WriteLock.Release();
            }
        }
    }

    /// <returns>The length of the head.</returns>
    private static int WriteHead(Span<byte> head, long bytes)
    {
        (byte mark, int lengthBytes) =
            bytes < ShortLength ? ((byte)bytes, 0) : bytes <= ushort.MaxValue ? (ShortLength, 2) : (LongLength, 8);
        (head[0], head[1]) = (WholeText, mark);
        BinaryPrimitives.WriteInt64BigEndian(head[2..], bytes << (8 * (sizeof(long) - lengthBytes)));
        return 2 + lengthBytes;
    }

    private bool TryTakeLength(ReadResult read, out long bytes)
    {
        var reader = new SequenceReader<byte>(read.Buffer);
        bool hasLength = reader.TryReadBigEndian(out bytes);
        _pipe.Reader.AdvanceTo(reader.Position);
        return hasLength;
    }

    /// <param name="headBytes">Of the head that waits in <see cref="_firstPart"/>, so that a small frame leaves in one packet.</param>
    /// <returns>How many bytes of the message were sent.</returns>
    private async ValueTask<int> SendPartAsync(int headBytes, long bytesLeft, CancellationToken cancellationToken)
    {
        ReadOnlySequence<byte> waiting = (await _pipe.Reader.ReadAsync(cancellationToken)).Buffer;
        if (waiting.IsEmpty)
            throw new OperationCanceledException("the call has ended in the middle of a response");
        int bytes = (int)Math.Min(bytesLeft, headBytes > 0 ? Math.Min(waiting.Length, FirstPartBytes - headBytes) : waiting.First.Length);
        if (headBytes > 0)
            waiting.Slice(0, bytes).CopyTo(_firstPart.AsSpan(headBytes));
        ReadOnlyMemory<byte> part = headBytes > 0 ? _firstPart.AsMemory(0, headBytes + bytes) : waiting.First[..bytes];
        await transport.Connection.WriteAsync(part, cancellationToken);
        _pipe.Reader.AdvanceTo(waiting.GetPosition(bytes));
        return bytes;
    }
}
