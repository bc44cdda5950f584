using Etcd.Foundation.Platform;

namespace Etcd.Tls.Material;

/// <summary>Tells one state of a file from another without reading it.</summary>
/// <remarks>The file of a symbolic link is opened and not looked up: mounted secrets are changed by turning a link further down, and the
/// link itself stays as it was.</remarks>
internal readonly record struct FileStamp(DateTime ModifiedAt, long Bytes, ulong Inode = 0)
{
    /// <summary>The default value for a file that cannot be opened.</summary>
    public static FileStamp Of(string path)
    {
        // Nix and reproducible images give every version of a file the same date.
        if (FileStatus.VersionOf(path) is var (inode, bytes, changedAt))
            return new FileStamp(changedAt, bytes, inode);
        try
        {
            var entry = new FileInfo(path); // One system call, at the first question.
            if (entry.Attributes.HasFlag(FileAttributes.ReparsePoint))
                return OfTarget(path);
            return entry.Exists ? new FileStamp(entry.LastWriteTimeUtc, entry.Length) : default;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or NotSupportedException)
        {
            return default;
        }
    }

    private static FileStamp OfTarget(string path)
    {
        using Microsoft.Win32.SafeHandles.SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return new FileStamp(File.GetLastWriteTimeUtc(file), RandomAccess.GetLength(file));
    }
}
