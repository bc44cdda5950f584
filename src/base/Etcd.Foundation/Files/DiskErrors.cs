using Etcd.Foundation.Platform;

namespace Etcd.Foundation.Files;

/// <summary>Recognizes the disk errors that have a fix of their own.</summary>
public static class DiskErrors
{
    private const int WindowsDiskFull = unchecked((int)0x80070070); // ERROR_DISK_FULL

    /// <summary>The disk, or this user's share of it, is full: an operator can make room.</summary>
    public static bool IsNoSpace(Exception error) =>
        error is IOException && (error.HResult is Errno.NoSpace or WindowsDiskFull || error.HResult == Errno.QuotaExceeded);

    /// <summary>The device or the file system has failed, so no setting or permission is the cause.</summary>
    public static bool IsOfDevice(Exception error) => error is IOException { HResult: Errno.InputOutput };

    /// <summary>What to do about such a failure.</summary>
    public static string FixFor(string files) =>
        $"check the disk and the file system that hold {files} (dmesg shows what the kernel found); after a failed write, mount it again";

    /// <summary>What to do about a file that another program holds, or a full disk. Neither is a sign of damage.</summary>
    /// <param name="disk">How the fix names the disk.</param>
    /// <returns>Null for any other error.</returns>
    public static string? SimpleFixFor(Exception error, string disk = "that disk") =>
        error is FileInUseException ? "close the program that has that file open"
        : IsNoSpace(error) ? $"make room on {disk}"
        : error.InnerException is { } cause ? SimpleFixFor(cause, disk)
        : null;

    /// <summary>Whether it is certain that so many bytes do not fit into an existing directory.</summary>
    public static bool LacksRoom(this IFileSystem files, string directory, long bytes, out long freeBytes)
    {
        freeBytes = files.FreeBytes(directory) ?? long.MaxValue;
        return freeBytes < bytes && !files.MayCompress(directory);
    }

    /// <summary>Fails before a long copy as it would near its end.</summary>
    /// <param name="path">Of the copy, in a directory that exists.</param>
    /// <exception cref="IOException">There is no room.</exception>
    public static void RequireRoom(this IFileSystem files, string path, long bytes)
    {
        string directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        if (!files.LacksRoom(directory, bytes, out long free))
            return;
        throw new IOException(
            $"write {path}: no space left on device: it needs {(bytes / 1_000_000) + 1} MB, and {free / 1_000_000} MB are free",
            Errno.NoSpace);
    }
}
