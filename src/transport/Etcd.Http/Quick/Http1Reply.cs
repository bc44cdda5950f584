using System.Buffers;
using System.Buffers.Text;

namespace Etcd.Http;

/// <summary>One answer of an HTTP/1.1 connection, put together in one piece of memory; used again for the next.</summary>
/// <remarks>The length of the body is known last and stands before it: the head leaves room for its digits and then moves up to them.
/// <code>
/// [unused][status line, fields, numbers, date, "Content-Length: "][digits, CR LF CR LF][body]
/// </code></remarks>
internal sealed class Http1Reply(ClientConnection connection) : QuickReply(connection)
{
    private const int OwnBytes = 2048, MaxDigits = 20;

    /// <summary>The answer after an error in the handler.</summary>
    public static ReadOnlyMemory<byte> ServerError { get; } = "HTTP/1.1 500 Internal Server Error\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();

    /// <summary>The answer if the rest of a request did not arrive in time.</summary>
    public static ReadOnlyMemory<byte> Timeout { get; } = "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();

    private readonly byte[] _own = new byte[OwnBytes];
    // For a longer answer, until it is sent.
    private byte[]? _rented;
    private int _headEnd;
    private int _bodyStart;
    private int _end;

    private byte[] Bytes => _rented ?? _own;

    private static ReadOnlySpan<byte> HeadEnd => "\r\n\r\n"u8;

    public override void Begin(QuickHead head, params ReadOnlySpan<ulong> numbers)
    {
        _end = 0;
        Write(head.Start);
        for (int i = 0; i < numbers.Length; i++)
        {
            Write(head.NumberStarts[i]);
            Utf8Formatter.TryFormat(numbers[i], GetSpan(MaxDigits), out int digits);
            Advance(digits);
            Write("\r\n"u8);
        }
        Write("Date: "u8);
        Write(HttpDate.Now.Bytes);
        Write("\r\nContent-Length: "u8);
        _headEnd = _end;
        GetSpan(MaxDigits + HeadEnd.Length);
        _end += MaxDigits + HeadEnd.Length;
        _bodyStart = _end;
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        int needed = _end + Math.Max(sizeHint, 256);
        if (needed > Bytes.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(needed);
            Connection.AddBacklog(larger.Length);
            Bytes.AsSpan(0, _end).CopyTo(larger);
            Shrink();
            _rented = larger;
        }
        return Bytes.AsMemory(_end);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int count) => _end += count;

    /// <summary>Closes the head.</summary>
    /// <returns>The whole answer, until the next one begins.</returns>
    public ReadOnlyMemory<byte> Finish()
    {
        Span<byte> digits = stackalloc byte[MaxDigits];
        Utf8Formatter.TryFormat(_end - _bodyStart, digits, out int count);
        int start = _bodyStart - HeadEnd.Length - count - _headEnd;
        Bytes.AsSpan(0, _headEnd).CopyTo(Bytes.AsSpan(start));
        digits[..count].CopyTo(Bytes.AsSpan(start + _headEnd));
        HeadEnd.CopyTo(Bytes.AsSpan(start + _headEnd + count));
        return Bytes.AsMemory(start, _end - start);
    }

    /// <summary>Frees the memory of a long answer.</summary>
    public void Shrink()
    {
        if (_rented is null)
            return;
        Connection.AddBacklog(-_rented.Length);
        ArrayPool<byte>.Shared.Return(_rented);
        _rented = null;
    }

    private void Write(ReadOnlySpan<byte> part)
    {
        part.CopyTo(GetSpan(part.Length));
        _end += part.Length;
    }
}
