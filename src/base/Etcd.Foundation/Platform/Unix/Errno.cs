using System.Runtime.InteropServices;

namespace Etcd.Foundation.Platform;

/// <summary>The error numbers of the C library. Some differ between Linux and the BSDs, of which macOS is one.</summary>
internal static class Errno
{
    public const int NotPermitted = 1, NotFound = 2, Interrupted = 4, InputOutput = 5, AccessDenied = 13, Exists = 17;
    public const int InvalidArgument = 22, NoSuchControl = 25, NoSpace = 28, ReadOnlyFileSystem = 30, BrokenPipe = 32;

    public static int TryAgain => OperatingSystem.IsLinux() ? 11 : 35;

    public static int QuotaExceeded => OperatingSystem.IsLinux() ? 122 : 69;

    public static int Stale => OperatingSystem.IsLinux() ? 116 : 70;

    public static int Last => Marshal.GetLastPInvokeError();

    /// <summary>ENOSYS or ENOTSUP.</summary>
    public static bool IsUnsupported(int error) => OperatingSystem.IsLinux() ? error is 38 or 95 : error is 78 or 45;

    /// <summary>What kernels, sandboxes and file systems return for a command of <c>fcntl</c> that they lack.</summary>
    public static bool IsUnknownCommand(int error) => error is InvalidArgument or NoSuchControl || IsUnsupported(error);

    public static IOException Failure(string call, string path)
    {
        int error = Last;
        return new IOException($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }
}
