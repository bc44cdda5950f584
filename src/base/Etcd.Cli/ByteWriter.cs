using Etcd.Cli.Text;
using Etcd.Foundation.Platform;

namespace Etcd.Cli;

/// <summary>Buffered output of text and raw bytes; keys and values need not be UTF-8.</summary>
public sealed class ByteWriter(Stream target)
{
    private const int BufferBytes = 16 * 1024;

    private readonly byte[] _buffer = new byte[BufferBytes];
    private readonly Lock _lock = new();
    private int _used;

    /// <summary>If it is set, all text goes through it. Bytes stay as they are.</summary>
    internal Func<string, string>? Escape { get; set; }

    public void Write(string text) => Write(GoString.Encode(Escape?.Invoke(text) ?? text));

    public void WriteLine(string text) => Write(text + "\n");

    public void Write(ReadOnlySpan<byte> bytes)
    {
        lock (_lock)
        {
            if (bytes.Length > _buffer.Length - _used)
            {
                FlushBuffer();
                if (bytes.Length > _buffer.Length)
                {
                    target.Write(bytes);
                    return;
                }
            }
            bytes.CopyTo(_buffer.AsSpan(_used));
            _used += bytes.Length;
        }
    }

    public void Flush()
    {
        lock (_lock)
        {
            FlushBuffer();
            target.Flush();
        }
    }

    /// <summary>Flushes, for a command that never ends by itself, or whose output is of use only as a whole.</summary>
    /// <exception cref="ExitException">Nobody reads the pipe. Compat: the code is what a shell shows when SIGPIPE ends Go's tools.
    /// </exception>
    public void FlushOrExit()
    {
        const int BrokenPipe = 141;
        Flush();
        if (target is StandardStream { HasLostReader: true })
            throw new ExitException(BrokenPipe, "");
    }

    private void FlushBuffer()
    {
        target.Write(_buffer.AsSpan(0, _used));
        _used = 0;
    }
}
