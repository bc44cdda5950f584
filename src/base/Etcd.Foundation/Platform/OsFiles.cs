using Etcd.Foundation.Files;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>What differs between the systems below <see cref="RealFileSystem"/>. The contracts are those of <see cref="IFileSystem"/> and
/// <see cref="IFile"/>, and the defaults are .NET's own calls.</summary>
internal abstract class OsFiles
{
    public abstract SafeFileHandle Open(string path, FileOpenMode mode, UnixFileMode permissions);

    public abstract void Sync(SafeFileHandle file, string path);

    public virtual void SyncData(SafeFileHandle file, string path) => Sync(file, path);

    public abstract void SyncDirectory(string path);

    public abstract bool TryLock(SafeFileHandle file, FileLockKind kind, string path);

    /// <summary>Never fails.</summary>
    public abstract void Unlock(SafeFileHandle file, FileLockKind kind);

    public abstract IFileMapping Map(SafeFileHandle file, long length, string path);

    public abstract void CopyRights(RealFile from, RealFile to);

    /// <summary>Also creates missing parents.</summary>
    public abstract void CreateDirectory(string path, UnixFileMode permissions);

    /// <param name="path">Absolute.</param>
    /// <returns>Null if it does not exist or cannot be followed.</returns>
    public abstract string? RealPath(string path);

    public virtual void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset, string path) =>
        RandomAccess.Write(file, bytes, offset);

    public virtual void Preallocate(SafeFileHandle file, long length) => RandomAccess.SetLength(file, length);

    /// <summary>Opens an open file once more, for reads that bypass the kernel's cache.</summary>
    /// <returns>Null where that is not possible.</returns>
    public virtual SafeFileHandle? TryReopenDirect(SafeFileHandle file) => null;

    /// <summary>Whether nobody else has the file open; null if the system does not say.</summary>
    public virtual bool? IsOnlyDescriptor(SafeFileHandle file) => null;

    public virtual void StartSync(SafeFileHandle file)
    {
    }

    public virtual long FindWrittenLength(RealFile file) => file.Length;

    public virtual void DropCache(RealFile file, long offset, long length)
    {
    }

    public virtual bool FileExists(string path) => File.Exists(path);

    /// <returns>Paths, in any order.</returns>
    public virtual IEnumerable<string> List(string directory) => Directory.EnumerateFileSystemEntries(directory);

    public virtual void DeleteFile(string path) => File.Delete(path);

    public virtual void RenameFile(string from, string to) => File.Move(from, to, overwrite: true);

    public virtual void RenameDirectory(string from, string to) => Directory.Move(from, to);

    public virtual long? FreeBytes(string directory)
    {
        try
        {
            return new DriveInfo(Path.GetFullPath(directory)).AvailableFreeSpace;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
