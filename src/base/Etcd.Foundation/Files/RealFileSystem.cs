using Etcd.Foundation.Platform;
using Etcd.Foundation.Threading;

namespace Etcd.Foundation.Files;

/// <summary>The machine's own disk.</summary>
public sealed class RealFileSystem : IFileSystem
{
    /// <summary>What Windows' side appends to the name of a file in use while it replaces that file.</summary>
    public const string ReplacedSuffix = ".etcd-replaced";

    public static RealFileSystem Instance { get; } = new();

    public bool MovesDirectoriesInUse => Os.IsUnix;

    /// <summary>Creates a directory that only this user may enter, and its missing parents with the usual rights.</summary>
    public static void CreatePrivateDirectory(string path) => Os.Files.CreateDirectory(path, FilePermissions.PrivateDirectory);

    public IFile OpenFile(string path, FileOpenMode mode, UnixFileMode permissions = FilePermissions.Private) =>
        new RealFile(path, Os.Files.Open(path, mode, permissions));

    public bool FileExists(string path) => Os.Files.FileExists(path);

    public bool DirectoryExists(string path) => Directory.Exists(path);

    public UnixFileMode? PermissionsOf(string directory) => Os.IsUnix ? File.GetUnixFileMode(directory) : null;

    public AccessProblem? FindAccessProblem(string path) => AccessProblem.Find(path);

    public AccessProblem? FindReadingProblem(string path) => AccessProblem.FindForReading(path);

    public int? FindLockHolder(string path) => LockHolder.Find(path);

    public bool OverwritesInPlace(string directory) => FreeSpace.OverwritesInPlace(directory);

    public bool MayCompress(string directory) => FreeSpace.MayCompress(directory);

    public long? FreeBytes(string directory) => Os.Files.FreeBytes(directory);

    public string ResolvePath(string path)
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Path.GetDirectoryName(path) is not { } parent)
            return path;
        return Os.Files.RealPath(path) ?? Path.Combine(ResolvePath(parent), Path.GetFileName(path));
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
        Os.Files.CreateDirectory(path, permissions);
    }

    public IReadOnlyList<string> List(string directory)
    {
        string[] names = [.. Os.Files.List(directory).Select(static p => Path.GetFileName(p))];
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    }

    public void DeleteFile(string path) => Os.Files.DeleteFile(path);

    public void DeleteDirectory(string path)
    {
        if (Directory.Exists(path))
            Directory.Delete(path, recursive: true);
    }

    public void Rename(string from, string to)
    {
        if (Directory.Exists(from))
            Os.Files.RenameDirectory(from, to);
        else
            Os.Files.RenameFile(from, to);
    }

    public void SyncDirectory(string path)
    {
        ThreadRules.AssertMayBlock("a directory is synced");
        Os.Files.SyncDirectory(path);
    }
}
