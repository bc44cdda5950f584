using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Files;

/// <summary>Tells the files that a power cut erases from those on a disk.</summary>
public static partial class MemoryFiles
{
    private const long Tmpfs = 0x01021994, Ramfs = 0x858458f6, Pipes = 0x50495045;

    /// <summary>Whether a path leads to a pipe or into a file system in memory. False if that is not known.</summary>
    public static bool Has(string path) => OperatingSystem.IsLinux() && FreeSpace.TypeOf(path) is Tmpfs or Ramfs or Pipes;

    /// <summary>Creates a file that only this process has, and that ends with its handle. Linux only.</summary>
    /// <exception cref="IOException">The kernel rejects that.</exception>
    public static SafeFileHandle CreateUnnamed(ReadOnlySpan<byte> content)
    {
        const uint CloseOnExec = 1;
        int descriptor = memfd_create("secret", CloseOnExec);
        if (descriptor < 0)
            throw new IOException($"cannot create a file in memory: {Marshal.GetLastPInvokeErrorMessage()}");
        var file = new SafeFileHandle(descriptor, ownsHandle: true);
        RandomAccess.Write(file, content, 0);
        return file;
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int memfd_create(string name, uint flags);
}
