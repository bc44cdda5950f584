using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Files;

/// <summary>The machine's own disk.</summary>
public sealed class RealFileSystem : IFileSystem
{
    public static RealFileSystem Instance { get; } = new();

    public IFile OpenFile(string path, FileOpenMode mode, UnixFileMode permissions = FilePermissions.Private)
    {
        if (OperatingSystem.IsLinux())
            return new RealFile(path, Posix.Open(path, mode, permissions));
        if (mode == FileOpenMode.CreateNew)
        {
            // Only a stream can be given permissions.
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 0 };
            if (!OperatingSystem.IsWindows())
                options.UnixCreateMode = permissions;
            return new RealFile(path, new FileStream(path, options).SafeFileHandle);
        }
        FileMode fileMode = mode switch
        {
            FileOpenMode.OpenOrCreate => FileMode.OpenOrCreate,
            FileOpenMode.Truncate => FileMode.Create,
            _ => FileMode.Open,
        };
        FileAccess access = mode == FileOpenMode.Read ? FileAccess.Read : FileAccess.ReadWrite;
        return new RealFile(path, File.OpenHandle(path, fileMode, access, FileShare.ReadWrite | FileShare.Delete));
    }

    public bool FileExists(string path) => File.Exists(path);

    public bool DirectoryExists(string path) => Directory.Exists(path);

    public UnixFileMode? PermissionsOf(string directory) => OperatingSystem.IsWindows() ? null : File.GetUnixFileMode(directory);

    public AccessProblem? FindAccessProblem(string path) => AccessProblem.Find(path);

    public int? FindLockHolder(string path) => LockHolder.Find(path);

    public bool OverwritesInPlace(string directory) =>
        OperatingSystem.IsLinux() && Environment.Is64BitProcess && FreeSpace.OverwritesInPlace(directory);

    public bool MayCompress(string directory) =>
        OperatingSystem.IsLinux() && Environment.Is64BitProcess && FreeSpace.MayCompress(directory);

    public long? FreeBytes(string directory)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
            return FreeSpace.Of(directory);
        try
        {
            return new DriveInfo(Path.GetFullPath(directory)).AvailableFreeSpace;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    public string ResolvePath(string path)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (OperatingSystem.IsWindows() || Path.GetDirectoryName(path) is not { } parent)
            return path;
        return Posix.RealPath(path) ?? Path.Combine(ResolvePath(parent), Path.GetFileName(path));
    }

    /// <summary>Opens or creates a file, and takes its <see cref="FileLockKind.FlockExclusive"/> where the file system has locks.</summary>
    /// <returns>Null if another process has the lock, or had it and has renamed the file meanwhile.</returns>
    public IFile? TryOpenLocked(string path)
    {
        var file = (RealFile)OpenFile(path, FileOpenMode.OpenOrCreate);
        try
        {
            if (file.TryLock(FileLockKind.FlockExclusive) && file.HasItsName)
                return file;
        }
        catch (IOException)
        {
            return file; // Some network file systems have no locks.
        }
        file.Dispose();
        return null;
    }

    public void CreateDirectory(string path, UnixFileMode permissions = FilePermissions.PrivateDirectory)
    {
        if (Directory.Exists(path))
            return;
        string? parent = Path.GetDirectoryName(Path.GetFullPath(path));
        if (parent is not null && !Directory.Exists(parent))
            throw new DirectoryNotFoundException($"mkdir {path}: no such file or directory");
        if (OperatingSystem.IsWindows())
            Directory.CreateDirectory(path);
        else
            Directory.CreateDirectory(path, permissions);
    }

    public IReadOnlyList<string> List(string directory)
    {
        string[] names = [.. Directory.EnumerateFileSystemEntries(directory).Select(static p => Path.GetFileName(p))];
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    public void DeleteFile(string path) => File.Delete(path);

    public void DeleteDirectory(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
    }

    public void Rename(string from, string to)
    {
        if (Directory.Exists(from))
            Directory.Move(from, to);
        else
            File.Move(from, to, overwrite: true);
    }

    public void SyncDirectory(string path)
    {
        ThreadRules.AssertMayBlock("a directory is synced");
        if (OperatingSystem.IsWindows())
            return; // NTFS journals directory changes; there is no handle to flush.
        Posix.SyncDirectory(path);
    }
}
