using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>The functions of Windows that .NET does not offer, or not with the options that we need.</summary>
[SupportedOSPlatform("windows")]
internal static unsafe partial class Kernel32
{
    [LibraryImport("kernel32", SetLastError = true)]
    public static partial int LockFileEx(
        SafeFileHandle file, uint flags, uint reserved, uint lengthLow, uint lengthHigh, NativeOverlapped* place);

    [LibraryImport("kernel32")]
    public static partial int UnlockFileEx(SafeFileHandle file, uint reserved, uint lengthLow, uint lengthHigh, NativeOverlapped* place);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial int FlushFileBuffers(SafeFileHandle file);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial SafeFileHandle CreateFileW(
        string path, uint access, FileShare share, nint security, FileMode disposition, uint flags, nint template);

    [LibraryImport("kernel32", StringMarshalling = StringMarshalling.Utf16)]
    public static partial int GetDiskFreeSpaceExW(string directory, out long freeForUser, out long total, out long free);

    [LibraryImport("kernel32")]
    public static partial nint GetStdHandle(int stream);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial int WriteFile(nint file, ReadOnlySpan<byte> bytes, int count, out int written, nint place);

    [LibraryImport("kernel32", SetLastError = true)]
    public static partial int WriteFile(SafeFileHandle file, ReadOnlySpan<byte> bytes, int count, out int written, NativeOverlapped* place);

    [LibraryImport("kernel32")]
    public static partial int GetConsoleMode(nint console, out uint mode);

    [LibraryImport("kernel32", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    public static partial int WriteConsoleW(nint console, ReadOnlySpan<char> text, int count, out int written, nint reserved);

    [LibraryImport("kernel32")]
    public static partial int TerminateProcess(nint process, int status);

    /// <summary>Opens an existing file or folder with exactly these rights, and shares everything.</summary>
    /// <returns>An invalid handle if that fails.</returns>
    public static SafeFileHandle TryOpen(string path, uint access, uint flags)
    {
        string withoutLengthLimit = Path.GetFullPath(path) is [_, ':', ..] and var full ? @"\\?\" + full : path;
        return CreateFileW(withoutLengthLimit, access, WindowsFiles.ShareAll, 0, FileMode.Open, flags, 0);
    }

    public static IOException Failure(string call, string path)
    {
        (int error, int result) = (Marshal.GetLastPInvokeError(), Marshal.GetHRForLastWin32Error());
        return new IOException($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}", result);
    }
}
