namespace Etcd.Audit.Format;

/// <summary>Splits a file into lines, in bounded memory.</summary>
/// <param name="read">Fills a part of the buffer, and returns 0 at the end.</param>
internal sealed class LineReader(Func<Memory<byte>, int> read)
{
    /// <summary>No line of ours has half of this. A longer one is returned in pieces.</summary>
    private const int MaxLineBytes = 128 << 10;

    private readonly byte[] _buffer = new byte[MaxLineBytes];
    private int _start, _end;

    /// <summary>Of the last line that was read, from 1.</summary>
    public long Number { get; private set; }

    /// <summary>Whether that line has its line end.</summary>
    public bool IsWhole { get; private set; } = true;

    /// <summary>Skips empty lines.</summary>
    /// <param name="line">Without its end, LF or CRLF; valid until the next call.</param>
    public bool TryRead(out ReadOnlySpan<byte> line)
    {
        while (true)
        {
            int length = _buffer.AsSpan(_start.._end).IndexOf((byte)'\n');
            if (length < 0 && TryFill())
                continue;
            line = _buffer.AsSpan(_start, length < 0 ? _end - _start : length);
            if (length < 0 && line.IsEmpty)
                return false;
            Number += IsWhole ? 1 : 0;
            IsWhole = length >= 0;
            _start += line.Length + (IsWhole ? 1 : 0);
            line = line is [.., (byte)'\r'] ? line[..^1] : line;
            line = Number == 1 && line.StartsWith("\ufeff"u8) ? line[3..] : line;
            if (!line.IsEmpty)
                return true;
        }
    }

    private bool TryFill()
    {
        _buffer.AsSpan(_start.._end).CopyTo(_buffer);
        (_start, _end) = (0, _end - _start);
        int bytes = _end < _buffer.Length ? read(_buffer.AsMemory(_end)) : 0;
        _end += bytes;
        return bytes > 0;
    }
}
