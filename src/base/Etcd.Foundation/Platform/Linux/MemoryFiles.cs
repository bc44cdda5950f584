using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Tells the files that a power cut erases from those on a disk.</summary>
public static class MemoryFiles
{
    private const long Tmpfs = 0x01021994, Ramfs = 0x858458f6, Pipes = 0x50495045;

    /// <summary>Whether a path leads to a pipe or into a file system in memory. False if that is not known.</summary>
    public static bool Has(string path) => FreeSpace.TypeOf(path) is Tmpfs or Ramfs or Pipes;

    /// <summary>Creates a file that only this process has, and that ends with its handle. Linux only.</summary>
    /// <exception cref="IOException">The kernel rejects that.</exception>
    public static SafeFileHandle CreateUnnamed(ReadOnlySpan<byte> content)
    {
        const uint CloseOnExec = 1;
        if (!Os.IsLinux)
            throw new IOException("only Linux can create a file in memory");
        int descriptor = LinuxLibc.memfd_create("secret", CloseOnExec);
        if (descriptor < 0)
            throw new IOException($"cannot create a file in memory: {Marshal.GetLastPInvokeErrorMessage()}");
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.Write(file, content, 0);
        return file;
    }
}
