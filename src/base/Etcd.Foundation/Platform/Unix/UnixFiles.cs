using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text.Unicode;
using Etcd.Foundation.Files;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Files on any Unix. This is all that macOS uses.</summary>
[UnsupportedOSPlatform("windows")]
internal unsafe class UnixFiles : OsFiles
{
    protected const int ReadOnly = 0, ReadWrite = 2;

    private const int LockShared = 1, LockExclusive = 2, LockNonBlocking = 4, LockRelease = 8;

    protected static int CloseOnExec => OperatingSystem.IsLinux() ? 0x80000 : OperatingSystem.IsFreeBSD() ? 0x100000 : 0x1000000;

    protected static int Append => OperatingSystem.IsLinux() ? 0x400 : 0x8;

    /// <summary>Opens a file and nothing else: .NET would take a shared flock with it, which keeps a Go etcd, and other handles of
    /// this process, from the exclusive one, and would refuse to open a file that somebody holds exclusively.</summary>
    public override SafeFileHandle Open(string path, FileOpenMode mode, UnixFileMode permissions)
    {
        try
        {
            if (mode == FileOpenMode.CreateNew || (mode is FileOpenMode.OpenOrCreate or FileOpenMode.Truncate && !File.Exists(path)))
                return Create(path, permissions);
        }
        catch (IOException) when (mode != FileOpenMode.CreateNew && Path.Exists(path))
        {
            // Another process has just created it.
        }
        int flags = CloseOnExec | (mode == FileOpenMode.Read ? ReadOnly : mode == FileOpenMode.Append ? ReadWrite | Append : ReadWrite);
        int truncate = mode != FileOpenMode.Truncate ? 0 : OperatingSystem.IsLinux() ? 0x200 : 0x400;
        return OpenBy(() => Libc.open(path, flags | truncate), path);
    }

    /// <summary>.NET's own call does not report the errors of fsync.</summary>
    public override void Sync(SafeFileHandle file, string path)
    {
        if (OperatingSystem.IsMacOS() && TryFlushDrive(file, path))
            return;
        while (Libc.fsync(file) != 0)
            ThrowUnlessInterrupted("fsync", path);
    }

    public override void SyncDirectory(string path)
    {
        int descriptor = Libc.open(path, ReadOnly | CloseOnExec);
        if (descriptor < 0)
            throw Errno.Failure("open", path);
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        Sync(handle, path);
    }

    public override void Preallocate(SafeFileHandle file, long length)
    {
        RuntimeAllocation.Reserve(file, length);
        base.Preallocate(file, length);
    }

    /// <summary>Compat: without Linux's locks, Go's etcd takes a flock of the log too.</summary>
    public override bool TryLock(SafeFileHandle file, FileLockKind kind, string path) =>
        IsGranted(Libc.flock(file, (kind == FileLockKind.FlockShared ? LockShared : LockExclusive) | LockNonBlocking), path);

    public override void Unlock(SafeFileHandle file, FileLockKind kind) => _ = Libc.flock(file, LockRelease);

    public override IFileMapping Map(SafeFileHandle file, long length, string path) => new UnixMapping(file, length, path);

    public override void CopyRights(RealFile from, RealFile to) => File.SetUnixFileMode(to.Handle, File.GetUnixFileMode(from.Handle));

    public override void CreateDirectory(string path, UnixFileMode permissions) => Directory.CreateDirectory(path, permissions);

    public override string? RealPath(string path)
    {
        byte* resolved = Libc.realpath(path, null);
        // A link may lead to a name that is not UTF-8. A string cannot hold that, so the path through the link stays in use.
        string? text = Utf8.IsValid(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(resolved))
            ? Marshal.PtrToStringUTF8((nint)resolved)
            : null;
        NativeMemory.Free(resolved);
        return text;
    }

    protected static SafeFileHandle OpenBy(Func<int> open, string path)
    {
        int descriptor, error;
        do
            (descriptor, error) = (open(), Errno.Last);
        while (descriptor < 0 && error == Errno.Interrupted);
        if (descriptor >= 0)
            return new SafeFileHandle(descriptor, ownsHandle: true);
        string message = $"open {path}: {Marshal.GetPInvokeErrorMessage(error)}";
        throw error switch
        {
            Errno.NotFound => new FileNotFoundException(message, path),
            Errno.AccessDenied => new UnauthorizedAccessException(message),
            _ => new IOException(message, error),
        };
    }

    protected static bool IsGranted(int result, string path) =>
        result == 0 || (Errno.Last == Errno.TryAgain || Errno.Last == Errno.AccessDenied ? false : throw Errno.Failure("lock", path));

    /// <summary>Throws the last error, except EINTR: on FUSE and NFS, a signal can end a sync that has lost nothing.</summary>
    protected static void ThrowUnlessInterrupted(string call, string path)
    {
        if (Errno.Last != Errno.Interrupted)
            throw Errno.Failure(call, path);
    }

    /// <summary>.NET creates the file, because the permissions are a variadic argument of <c>open</c>.</summary>
    private static SafeFileHandle Create(string path, UnixFileMode permissions)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.ReadWrite,
            BufferSize = 0,
            UnixCreateMode = permissions,
        };
        try
        {
            SafeFileHandle file = new FileStream(path, options).SafeFileHandle;
            _ = Libc.flock(file, LockRelease);
            return file;
        }
        catch (DirectoryNotFoundException missing)
        {
            throw new FileNotFoundException($"open {path}: {Marshal.GetPInvokeErrorMessage(Errno.NotFound)}", path, missing);
        }
    }

    /// <summary>On macOS, fsync leaves the data in the drive's cache.</summary>
    /// <returns>False if the file system cannot flush that.</returns>
    private static bool TryFlushDrive(SafeFileHandle file, string path)
    {
        const int FullSync = 51; // F_FULLFSYNC
        while (Libc.fcntl(file, FullSync) != 0)
        {
            if (Errno.IsUnknownCommand(Errno.Last))
                return false;
            ThrowUnlessInterrupted("fsync", path);
        }
        return true;
    }
}
