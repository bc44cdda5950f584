using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Etcd.Foundation.Platform;

/// <summary>The system's generator of secret random bytes. On Linux, .NET's own needs OpenSSL.</summary>
public static class SystemRandom
{
    /// <summary>Up to this many bytes, no signal interrupts the call (getrandom(2)).</summary>
    private const int MostAtOnce = 256;

    public static void Fill(Span<byte> bytes)
    {
        if (!Os.IsLinux)
        {
            RandomNumberGenerator.Fill(bytes);
            return;
        }
        for (int done = 0; done < bytes.Length; done += MostAtOnce)
        {
            Span<byte> part = bytes.Slice(done, Math.Min(MostAtOnce, bytes.Length - done));
            if (LinuxLibc.getrandom(part, (nuint)part.Length, 0) != part.Length)
                throw new CryptographicException($"getrandom: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }
}
