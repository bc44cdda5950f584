using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>One descriptor or memory map that this process has of a file. Thread-safe.</summary>
/// <remarks>Truncating a mapped file kills its reader with SIGBUS. The process counts its own uses, because the kernel does not report
/// maps on every file system: on overlayfs, a map belongs to the file underneath.</remarks>
internal sealed class FileUse : IDisposable
{
    /// <summary>The number of uses of each file. Its own lock.</summary>
    private static readonly Dictionary<(ulong Device, ulong Inode), int> s_counts = [];

    /// <summary>Null after the use has ended, and if the system does not identify files.</summary>
    private (ulong Device, ulong Inode)? _file;

    public FileUse(SafeFileHandle handle)
    {
        _file = FileStatus.IdentityOf(handle);
        if (_file is not { } file)
            return;
        lock (s_counts)
            s_counts[file] = s_counts.GetValueOrDefault(file) + 1;
    }

    /// <summary>Whether this process is known to have no other descriptor or map of the file.</summary>
    public bool IsOnlyOne
    {
        get
        {
            lock (s_counts)
                return _file is { } file && s_counts[file] == 1;
        }
    }

    public void Dispose()
    {
        lock (s_counts)
        {
            if (_file is { } file && --s_counts[file] == 0)
                s_counts.Remove(file);
            _file = null;
        }
    }
}
