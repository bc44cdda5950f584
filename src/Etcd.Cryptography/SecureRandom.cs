using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Etcd.Cryptography;

/// <summary>Random bytes that nobody can guess, from the system itself: the framework's generator needs OpenSSL on Linux. Thread-safe.</summary>
public static partial class SecureRandom
{
    /// <summary>Up to this many bytes, no signal interrupts the call (getrandom(2)).</summary>
    private const int MostAtOnce = 256;

    public static byte[] GetBytes(int count)
    {
        byte[] bytes = new byte[count];
        if (OperatingSystem.IsLinux())
        {
            for (int done = 0; done < count; done += MostAtOnce)
                Fill(bytes.AsSpan(done, Math.Min(MostAtOnce, count - done)));
        }
        else
        {
            RandomNumberGenerator.Fill(bytes);
        }
        return bytes;
    }

    /// <param name="letters">At most 256; each is as likely as any other.</param>
    public static string GetText(ReadOnlySpan<char> letters, int length)
    {
        Span<char> text = stackalloc char[length];
        int limit = 256 / letters.Length * letters.Length; // Higher values would favour the first letters.
        for (int filled = 0; filled < length;)
        {
            foreach (byte value in GetBytes(length - filled))
            {
                if (value < limit)
                    text[filled++] = letters[value % letters.Length];
            }
        }
        return text.ToString();
    }

    private static unsafe void Fill(Span<byte> bytes)
    {
        fixed (byte* start = bytes)
        {
            // No more than the span holds.
            if (getrandom(start, (nuint)bytes.Length, 0) != bytes.Length)
                throw new CryptographicException($"getrandom: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial nint getrandom(byte* buffer, nuint length, uint flags);
}
