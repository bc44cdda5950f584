using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Reserves a file's blocks through the runtime's own native library, which uses <c>F_PREALLOCATE</c> on macOS.</summary>
/// <remarks>.NET offers that only when it creates a file, and C# cannot pass the variadic argument of <c>fcntl</c> on Apple's
/// processors.</remarks>
[UnsupportedOSPlatform("windows")]
internal static partial class RuntimeAllocation
{
    /// <summary>Leaves the file's length as it is. On a file system that cannot reserve blocks, it does nothing.</summary>
    /// <exception cref="IOException">The disk is full.</exception>
    public static void Reserve(SafeFileHandle file, long length)
    {
        if (Allocate(file, 0, length) != 0 && Errno.Last is var error && (error == Errno.NoSpace || error == Errno.QuotaExceeded))
            throw new IOException("no space left on device", error);
    }

    [LibraryImport("libSystem.Native", EntryPoint = "SystemNative_FAllocate", SetLastError = true)]
    private static partial int Allocate(SafeFileHandle file, long offset, long length);
}
