using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace Etcd.Foundation.Platform;

/// <summary>The standard output or error on Windows. A console gets UTF-16, because it would read UTF-8 in its own code page.</summary>
/// <remarks>.NET's console stream would also hide that a pipe has lost its reader.</remarks>
[SupportedOSPlatform("windows")]
internal sealed class WindowsOutput : StandardStream
{
    public const int Output = -11, Error = -12; // STD_OUTPUT_HANDLE, STD_ERROR_HANDLE

    private readonly nint _handle;

    /// <summary>Keeps a character that two writes have split. Null unless the handle is a console.</summary>
    private readonly Decoder? _decoder;

    public WindowsOutput(int stream)
    {
        _handle = Kernel32.GetStdHandle(stream);
        _decoder = Kernel32.GetConsoleMode(_handle, out _) != 0 ? Encoding.UTF8.GetDecoder() : null;
    }

    public override bool CanWrite => true;

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        const int InvalidHandle = 6, BrokenPipe = 109, PipeIsClosing = 232, PipeNotConnected = 233;
        while (!buffer.IsEmpty && TryWritePart(buffer, out int written))
            buffer = buffer[written..];
        if (buffer.IsEmpty)
            return;
        int error = Marshal.GetLastPInvokeError();
        HasLostReader = error is BrokenPipe or PipeIsClosing or PipeNotConnected;
        // A service or a desktop program has no such handle. Its output is dropped, and its command goes on.
        if (!HasLostReader && error != InvalidHandle)
            throw Kernel32.Failure("write", "output");
    }

    private bool TryWritePart(ReadOnlySpan<byte> bytes, out int written)
    {
        if (_decoder is null)
            return Kernel32.WriteFile(_handle, bytes, bytes.Length, out written, 0) != 0;
        Span<char> text = stackalloc char[1024];
        _decoder.Convert(bytes, text, flush: false, out written, out int length, out _);
        return length == 0 || Kernel32.WriteConsoleW(_handle, text, length, out _, 0) != 0;
    }
}
