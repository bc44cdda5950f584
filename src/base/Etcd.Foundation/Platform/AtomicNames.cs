using System.Runtime.InteropServices;
using Etcd.Foundation.Files;

namespace Etcd.Foundation.Platform;

/// <summary>Changes to names that are atomic also on NFS. .NET's own look first and act then, or create missing parents.</summary>
public static class AtomicNames
{
    private const int CurrentDirectory = -100; // AT_FDCWD

    /// <summary>Gives a file a name if that is free. The file may keep its old name too.</summary>
    /// <exception cref="DirectoryNotFoundException">The file, or the folder of its new name, is missing.</exception>
    public static bool TryGive(string file, string name)
    {
        const uint NoReplace = 1;
        if (OperatingSystem.IsWindows())
            return TryMove(file, name);
        int error = ErrorOf(Libc.link(file, name));
        // SMB shares and FAT have no hard links.
        if ((error == Errno.NotPermitted || Errno.IsUnsupported(error)) && Os.IsLinux)
            error = ErrorOf(LinuxLibc.renameat2(CurrentDirectory, file, CurrentDirectory, name, NoReplace));
        // NFS repeats a request whose response was lost, and then finds the name taken by the first.
        if (error == 0 || FileStatus.HasTwoNames(file))
            return true;
        return error == Errno.Exists ? false : throw Failure("link", name, error);
    }

    /// <exception cref="DirectoryNotFoundException">Its parent is missing.</exception>
    public static void MakeFolder(string path, SharedGroup? group)
    {
        if (OperatingSystem.IsWindows())
            RealFileSystem.Instance.CreateDirectory(path);
        else if (ErrorOf(Libc.mkdir(path, (int)FilePermissions.PrivateDirectory)) is var error && error == 0)
            group?.ShareFolder(path);
        else if (error != Errno.Exists)
            throw Failure("mkdir", path, error);
    }

    public static void RemoveIfEmpty(string folder)
    {
        try
        {
            if (!OperatingSystem.IsWindows())
                _ = Libc.rmdir(folder);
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
        if (Os.IsLinux && LinuxLibc.opendir(folder) is not 0 and nint open)
            _ = LinuxLibc.closedir(open);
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
        catch (FileNotFoundException missing)
        {
            throw new DirectoryNotFoundException(missing.Message, missing);
        }
    }

    private static int ErrorOf(int result) => result == 0 ? 0 : Marshal.GetLastPInvokeError();

    private static Exception Failure(string call, string path, int error)
    {
        string message = $"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}";
        return error switch
        {
            _ when error == Errno.NotFound || error == Errno.Stale => new DirectoryNotFoundException(message),
            Errno.AccessDenied => new UnauthorizedAccessException(message),
            _ => new IOException(message, error),
        };
    }
}
