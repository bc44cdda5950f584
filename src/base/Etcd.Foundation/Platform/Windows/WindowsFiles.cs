using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Etcd.Foundation.Files;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Files on Windows.</summary>
[SupportedOSPlatform("windows")]
internal sealed unsafe class WindowsFiles : OsFiles
{
    public const FileShare ShareAll = FileShare.ReadWrite | FileShare.Delete;

    public override SafeFileHandle Open(string path, FileOpenMode mode, UnixFileMode permissions)
    {
        OpenFileNames.Settle(path);
        try
        {
            SafeFileHandle file = OtherPrograms.WaitFor(() => OpenOnce(path, mode, permissions));
            // FileMode.Create would replace the ACL, and fail on a hidden file.
            return mode == FileOpenMode.Truncate ? Emptied(file) : file;
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new FileNotFoundException($"open {path}: No such file or directory", path, missing);
        }
    }

    /// <summary>.NET takes a short write for a whole one. Wine makes those when the disk fills, and Windows does not rule them out.
    /// </summary>
    public override void Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, long offset, string path)
    {
        while (!bytes.IsEmpty)
        {
            var place = new NativeOverlapped { OffsetLow = (int)offset, OffsetHigh = (int)(offset >> 32) };
            if (Kernel32.WriteFile(file, bytes, bytes.Length, out int written, &place) == 0)
                throw Kernel32.Failure("write", path);
            if (written == 0)
                throw new IOException($"write {path}: short write");
            bytes = bytes[written..];
            offset += written;
        }
    }

    public override void Sync(SafeFileHandle file, string path)
    {
        const int AccessDenied = 5;
        if (Kernel32.FlushFileBuffers(file) != 0)
            return;
        if (Marshal.GetLastPInvokeError() != AccessDenied)
            throw Kernel32.Failure("fsync", path);
        // Only a handle that may write can flush.
        using SafeFileHandle writable = Open(path, FileOpenMode.ReadWrite, default);
        if (Kernel32.FlushFileBuffers(writable) == 0)
            throw Kernel32.Failure("fsync", path);
    }

    /// <summary>Network shares cannot flush a folder, and a user may not open every parent for writing. Neither is an error.</summary>
    public override void SyncDirectory(string path)
    {
        const uint Write = 0x40000000, MayBeFolder = 0x02000000; // GENERIC_WRITE, FILE_FLAG_BACKUP_SEMANTICS
        const int InvalidFunction = 1, AccessDenied = 5, NotSupported = 50, InvalidParameter = 87;
        if (!Directory.Exists(path))
            throw new DirectoryNotFoundException($"open {path}: No such file or directory");
        using SafeFileHandle folder = Kernel32.TryOpen(path, Write, MayBeFolder);
        if (!folder.IsInvalid && Kernel32.FlushFileBuffers(folder) == 0
            && Marshal.GetLastPInvokeError() is not (InvalidFunction or AccessDenied or NotSupported or InvalidParameter))
        {
            throw Kernel32.Failure("fsync", path);
        }
    }

    public override bool TryLock(SafeFileHandle file, FileLockKind kind, string path)
    {
        const uint FailAtOnce = 1, Exclusive = 2, LockViolation = 33;
        NativeOverlapped place = LockedByte(kind);
        if (Kernel32.LockFileEx(file, FailAtOnce | (kind == FileLockKind.FlockShared ? 0 : Exclusive), 0, 1, 0, &place) != 0)
            return true;
        return Marshal.GetLastPInvokeError() == LockViolation ? false : throw Kernel32.Failure("lock", path);
    }

    public override void Unlock(SafeFileHandle file, FileLockKind kind)
    {
        NativeOverlapped place = LockedByte(kind);
        _ = Kernel32.UnlockFileEx(file, 0, 1, 0, &place);
    }

    public override IFileMapping Map(SafeFileHandle file, long length, string path) => new WindowsMapping(file, length);

    public override void CopyRights(RealFile from, RealFile to) => WindowsAcl.Copy(from.Path, to.Path);

    public override void CreateDirectory(string path, UnixFileMode permissions)
    {
        if (WindowsAcl.IsPrivate(permissions))
            WindowsAcl.CreatePrivateDirectory(path);
        else
            Directory.CreateDirectory(path);
    }

    /// <summary>Follows links and junctions, and gives each name the spelling that it has on the disk.</summary>
    public override string? RealPath(string path)
    {
        if (Path.GetDirectoryName(path) is not { } parent)
            return path.ToUpperInvariant();
        try
        {
            FileSystemInfo? entry = RealPath(parent) is { } real
                ? new DirectoryInfo(real).EnumerateFileSystemInfos(Path.GetFileName(path)).FirstOrDefault()
                : null;
            return entry?.ResolveLinkTarget(returnFinalTarget: true) is { } target ? target.FullName : entry?.FullName;
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public override bool FileExists(string path)
    {
        OpenFileNames.Settle(path);
        return File.Exists(path);
    }

    public override IEnumerable<string> List(string directory) => OpenFileNames.List(directory);

    public override void DeleteFile(string path) => OtherPrograms.WaitFor(() => OpenFileNames.Delete(path));

    public override void RenameFile(string from, string to) => OtherPrograms.WaitFor(() => OpenFileNames.Replace(from, to));

    public override void RenameDirectory(string from, string to) => OtherPrograms.WaitFor(() => Directory.Move(from, to));

    /// <summary>.NET asks the drive letter, but a folder may be another volume or a network share.</summary>
    public override long? FreeBytes(string directory) =>
        Kernel32.GetDiskFreeSpaceExW(Path.GetFullPath(directory) + '\\', out long free, out _, out _) != 0 ? free : null;

    private static SafeFileHandle OpenOnce(string path, FileOpenMode mode, UnixFileMode permissions)
    {
        FileMode creation = mode switch
        {
            FileOpenMode.CreateNew => FileMode.CreateNew,
            FileOpenMode.OpenOrCreate or FileOpenMode.Truncate => FileMode.OpenOrCreate,
            _ => FileMode.Open,
        };
        return creation != FileMode.Open && WindowsAcl.IsPrivate(permissions)
            ? WindowsAcl.CreatePrivateFile(path, creation)
            : File.OpenHandle(path, creation, mode == FileOpenMode.Read ? FileAccess.Read : FileAccess.ReadWrite, ShareAll);
    }

    private static SafeFileHandle Emptied(SafeFileHandle file)
    {
        try
        {
            RandomAccess.SetLength(file, 0);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Windows keeps readers from locked bytes, so these are the last that a file could have. Compat: bbolt locks the same byte
    /// of a database.</summary>
    private static NativeOverlapped LockedByte(FileLockKind kind) =>
        new() { OffsetHigh = -1, OffsetLow = kind == FileLockKind.OpenFileDescription ? -2 : -1 };
}
