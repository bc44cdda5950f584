using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Etcd.Foundation.Platform;

/// <summary>Reads or writes one of the three standard descriptors.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed class DescriptorStream : StandardStream
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(1);

    private readonly int _descriptor;

    public DescriptorStream(int descriptor) => _descriptor = descriptor;

    public override bool CanRead => _descriptor == 0;

    public override bool CanWrite => _descriptor != 0;

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <exception cref="IOException">The system refuses.</exception>
    public override unsafe int Read(Span<byte> buffer)
    {
        while (true)
        {
            nint count;
            fixed (byte* bytes = buffer)
                count = Libc.read(_descriptor, bytes, buffer.Length); // No more than the buffer holds.
            if (count >= 0)
                return (int)count;
            PassOrThrow("read");
        }
    }

    public override unsafe void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            nint count;
            fixed (byte* bytes = buffer)
                count = Libc.write(_descriptor, bytes, buffer.Length); // No more than the buffer holds.
            HasLostReader = count < 0 && Errno.Last == Errno.BrokenPipe;
            if (HasLostReader)
                return;
            if (count >= 0)
                buffer = buffer[(int)count..];
            else
                PassOrThrow("write");
        }
    }

    private static void PassOrThrow(string call)
    {
        int error = Marshal.GetLastPInvokeError();
        if (error == Errno.TryAgain)
            Thread.Sleep(s_pause); // Somebody has made the terminal or pipe non-blocking.
        else if (error != Errno.Interrupted)
            throw new IOException($"{call}: {Marshal.GetPInvokeErrorMessage(error)}");
    }
}
