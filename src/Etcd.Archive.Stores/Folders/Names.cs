using System.Runtime.InteropServices;
using Etcd.Foundation.Files;

namespace Etcd.Archive.Stores.Folders;

/// <summary>Changes to names that are atomic also on NFS. .NET's own look first and act then, or create missing parents.</summary>
internal static partial class Names
{
    private const int NotPermitted = 1, NotFound = 2, AccessDenied = 13, Exists = 17, NotImplemented = 38, NotSupported = 95, Stale = 116;
    private const int CurrentDirectory = -100; // AT_FDCWD

    /// <summary>Gives a file a name if that is free. The file may keep its old name too.</summary>
    /// <exception cref="DirectoryNotFoundException">The file, or the folder of its new name, is missing.</exception>
    public static bool TryGive(string file, string name)
    {
        const uint NoReplace = 1;
        if (OperatingSystem.IsWindows())
            return TryMove(file, name);
        int error = ErrorOf(link(file, name));
        // SMB shares and FAT have no hard links.
        if (error is NotPermitted or NotImplemented or NotSupported && OperatingSystem.IsLinux())
            error = ErrorOf(renameat2(CurrentDirectory, file, CurrentDirectory, name, NoReplace));
        // NFS repeats a request whose response was lost, and then finds the name taken by the first.
        if (error == 0 || HasTwoNames(file))
            return true;
        return error == Exists ? false : throw Failure("link", name, error);
    }

    /// <exception cref="DirectoryNotFoundException">Its parent is missing.</exception>
    public static void MakeFolder(string path, SharedGroup? group)
    {
        if (OperatingSystem.IsWindows())
            RealFileSystem.Instance.CreateDirectory(path);
        else if (ErrorOf(mkdir(path, (int)FilePermissions.PrivateDirectory)) is var error && error == 0)
            group?.ShareFolder(path);
        else if (error != Exists)
            throw Failure("mkdir", path, error);
    }

    public static void RemoveIfEmpty(string folder)
    {
        try
        {
            if (!OperatingSystem.IsWindows())
                _ = rmdir(folder);
            else if (!Directory.EnumerateFileSystemEntries(folder).Any())
                Directory.Delete(folder);
        }
        catch (IOException)
        {
            // It is gone, or has a new object.
        }
    }

    /// <summary>Makes a network file system drop what it remembers of a folder that has changed.</summary>
    public static void Revalidate(string folder)
    {
        if (OperatingSystem.IsLinux() && opendir(folder) is not 0 and nint open)
            _ = closedir(open);
    }

    private static bool TryMove(string file, string name)
    {
        try
        {
            File.Move(file, name);
            return true;
        }
        catch (IOException) when (File.Exists(name))
        {
            return false;
        }
    }

    private static bool HasTwoNames(string file)
    {
        const int AskTheServer = 0x2000, LinkCount = 4, StatusBytes = 256, LinksOffset = 16; // AT_STATX_FORCE_SYNC, STATX_NLINK
        Span<byte> status = stackalloc byte[StatusBytes];
        return OperatingSystem.IsLinux() && statx(CurrentDirectory, file, AskTheServer, LinkCount, status) == 0
            && MemoryMarshal.Read<uint>(status[LinksOffset..]) == 2;
    }

    private static int ErrorOf(int result) => result == 0 ? 0 : Marshal.GetLastPInvokeError();

    private static Exception Failure(string call, string path, int error)
    {
        string message = $"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}";
        return error switch
        {
            NotFound or Stale => new DirectoryNotFoundException(message),
            AccessDenied => new UnauthorizedAccessException(message),
            _ => new IOException(message, error),
        };
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int link(string file, string name);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int renameat2(int fileFolder, string file, int nameFolder, string name, uint flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mkdir(string path, int mode);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rmdir(string path);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint opendir(string path);

    [LibraryImport("libc")]
    private static partial int closedir(nint folder);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int statx(int folder, string path, int flags, uint mask, Span<byte> status);
}
