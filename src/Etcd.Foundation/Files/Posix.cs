using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Files;

/// <summary>The few system calls that .NET does not offer: fdatasync, fallocate, flock, OFD locks, mmap with a reserve.</summary>
internal static unsafe partial class Posix
{
    private const int LockShared = 1, LockExclusive = 2, LockNonBlocking = 4, LockRelease = 8;
    private const int OfdSetLock = 37; // F_OFD_SETLK, the same number on every Linux architecture.
    private const short WriteLock = 1; // F_WRLCK
    private const int ProtectRead = 1, MapShared = 1, AdviceRandom = 1;
    private const int OpenReadOnly = 0, OpenReadWrite = 2, OpenCreate = 0x40, OpenTruncate = 0x200, OpenCloseOnExec = 0x80000;
    private const int OpenAppend = 0x400, OpenExclusive = 0x80;
    private const int NotFound = 2, Interrupted = 4, TryAgain = 11, AccessDenied = 13, NoSpace = 28, NotSupported = 95;
    private const int InvalidArgument = 22, NotImplemented = 38;

    /// <summary>Opens a file and nothing else: .NET would take a shared flock with it, which keeps a Go etcd, and other handles of
    /// this process, from the exclusive one, and would refuse to open a file that somebody holds exclusively.</summary>
    public static SafeFileHandle Open(string path, FileOpenMode mode, UnixFileMode permissions)
    {
        int flags = OpenCloseOnExec | mode switch
        {
            FileOpenMode.Read => OpenReadOnly,
            FileOpenMode.ReadWrite => OpenReadWrite,
            FileOpenMode.Append => OpenReadWrite | OpenAppend,
            FileOpenMode.OpenOrCreate => OpenReadWrite | OpenCreate,
            FileOpenMode.CreateNew => OpenReadWrite | OpenCreate | OpenExclusive,
            _ => OpenReadWrite | OpenCreate | OpenTruncate,
        };
        int descriptor;
        int error = 0;
        do
        {
            descriptor = open(path, flags, (int)permissions);
            if (descriptor < 0)
                error = Marshal.GetLastPInvokeError();
        }
        while (descriptor < 0 && error == Interrupted);
        if (descriptor >= 0)
            return new SafeFileHandle(descriptor, ownsHandle: true);
        string message = $"open {path}: {Marshal.GetPInvokeErrorMessage(error)}";
        throw error switch
        {
            NotFound => new FileNotFoundException(message, path),
            AccessDenied => new UnauthorizedAccessException(message),
            _ => new IOException(message, error),
        };
    }

    /// <summary>Opens an open file once more, for reads that bypass the kernel's cache.</summary>
    /// <returns>Null where the file system cannot do that.</returns>
    public static SafeFileHandle? TryReopenDirect(SafeFileHandle handle)
    {
        int direct = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000; // O_DIRECT
        int descriptor = open($"/proc/self/fd/{handle.DangerousGetHandle()}", OpenReadOnly | OpenCloseOnExec | direct, 0);
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    public static void SyncData(SafeFileHandle handle, string path)
    {
        while (fdatasync(handle) != 0)
            ThrowUnlessInterrupted("fdatasync", path);
    }

    /// <summary>Calls fsync. .NET's own call does not report its errors.</summary>
    public static void Sync(SafeFileHandle handle, string path)
    {
        while (fsync(handle) != 0)
            ThrowUnlessInterrupted("fsync", path);
    }

    /// <summary>False if nothing was ever written at or after that offset.</summary>
    public static bool MayHaveDataFrom(SafeFileHandle handle, long offset)
    {
        const int SeekData = 3, NoMoreData = 6; // SEEK_DATA, ENXIO
        return lseek(handle, offset, SeekData) >= 0 || Marshal.GetLastPInvokeError() != NoMoreData;
    }

    /// <returns>False where the file system cannot reserve blocks; the caller then extends with zeros.</returns>
    public static bool TryAllocate(SafeFileHandle handle, long length)
    {
        if (fallocate(handle, 0, 0, length) == 0)
            return true;
        int error = Marshal.GetLastPInvokeError();
        if (error is NotSupported or NotImplemented or Interrupted)
            return false;
        throw new IOException(error == NoSpace ? "no space left on device" : $"fallocate: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    public static bool TryLock(SafeFileHandle handle, FileLockKind kind, string path)
    {
        int result = kind switch
        {
            FileLockKind.FlockExclusive => flock(handle, LockExclusive | LockNonBlocking),
            FileLockKind.FlockShared => flock(handle, LockShared | LockNonBlocking),
            _ => OfdLock(handle),
        };
        if (result == 0)
            return true;
        int error = Marshal.GetLastPInvokeError();
        return error is TryAgain or AccessDenied ? false : throw Failure("lock", path);
    }

    /// <summary>Ends a flock. It cannot fail on a descriptor that has one.</summary>
    public static void Unlock(SafeFileHandle handle) => _ = flock(handle, LockRelease);

    private static int OfdLock(SafeFileHandle handle)
    {
        // struct flock of 64-bit Linux: i16 type, i16 whence, pad, i64 start, i64 len, i32 pid. Zero length: to the end.
        byte* description = stackalloc byte[32];
        new Span<byte>(description, 32).Clear();
        *(short*)description = WriteLock;
        int result = fcntl(handle, OfdSetLock, description);
        // Compat: where the kernel lacks these locks, as some sandboxes do, Go's etcd takes a flock too.
        return result != 0 && Marshal.GetLastPInvokeError() == InvalidArgument ? flock(handle, LockExclusive | LockNonBlocking) : result;
    }

    /// <summary>Whether nobody else has the file open: only then does Linux grant a write lease.</summary>
    /// <returns>Null if the system grants no leases.</returns>
    public static bool? IsOnlyDescriptor(SafeFileHandle handle)
    {
        // Whoever opens the file during the lease causes a signal. SIGURG is ignored; SIGIO, the default, would end the process.
        const int SetSignal = 10, UrgentSignal = 23, SetLease = 1024, Unlock = 2;
        if (fcntl(handle, SetSignal, (byte*)UrgentSignal) != 0 || fcntl(handle, SetLease, (byte*)WriteLock) != 0)
            return Marshal.GetLastPInvokeError() == TryAgain ? false : null;
        return fcntl(handle, SetLease, (byte*)Unlock) == 0 ? true : null;
    }

    public static byte* Map(SafeFileHandle handle, long length, string path)
    {
        byte* pointer = mmap(null, (nuint)length, ProtectRead, MapShared, handle, 0);
        if (pointer == (byte*)-1)
            throw Failure("mmap", path);
        _ = madvise(pointer, (nuint)length, AdviceRandom); // As bbolt: read-ahead only wastes page cache on a B+tree.
        return pointer;
    }

    public static void Unmap(byte* pointer, long length) => _ = munmap(pointer, (nuint)length);

    public static void SyncDirectory(string path)
    {
        int descriptor = open(path, OpenReadOnly | OpenCloseOnExec, 0);
        if (descriptor < 0)
            throw Failure("open", path);
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        Sync(handle, path);
    }

    /// <returns>Null if the path does not exist or cannot be followed.</returns>
    public static string? RealPath(string path)
    {
        byte* resolved = realpath(path, null);
        string? text = Marshal.PtrToStringUTF8((nint)resolved);
        NativeMemory.Free(resolved);
        return text;
    }

    /// <summary>Throws the last error, except EINTR: on FUSE and NFS, a signal can end a sync that has lost nothing.</summary>
    private static void ThrowUnlessInterrupted(string call, string path)
    {
        if (Marshal.GetLastPInvokeError() != Interrupted)
            throw Failure(call, path);
    }

    private static IOException Failure(string call, string path)
    {
        int error = Marshal.GetLastPInvokeError();
        return new IOException($"{call} {path}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fdatasync(SafeFileHandle fd);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fsync(SafeFileHandle fd);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fallocate(SafeFileHandle fd, int mode, long offset, long length);

    [LibraryImport("libc", SetLastError = true)]
    private static partial long lseek(SafeFileHandle fd, long offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int flock(SafeFileHandle fd, int operation);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle fd, int command, byte* argument);

    [LibraryImport("libc", SetLastError = true)]
    private static partial byte* mmap(byte* address, nuint length, int protection, int flags, SafeFileHandle fd, nint offset);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int munmap(byte* address, nuint length);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int madvise(byte* address, nuint length, int advice);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags, int mode);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial byte* realpath(string path, byte* resolved);
}
