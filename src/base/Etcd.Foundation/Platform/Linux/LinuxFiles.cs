using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Etcd.Foundation.Files;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Adds what only Linux has: fdatasync, fallocate, locks of open file descriptions, leases, and control of the cache.</summary>
[SupportedOSPlatform("linux")]
internal sealed unsafe class LinuxFiles : UnixFiles
{
    private const short WriteLock = 1; // F_WRLCK

    public override SafeFileHandle Open(string path, FileOpenMode mode, UnixFileMode permissions)
    {
        const int Create = 0x40, Exclusive = 0x80, Truncate = 0x200;
        int flags = CloseOnExec | mode switch
        {
            FileOpenMode.Read => ReadOnly,
            FileOpenMode.ReadWrite => ReadWrite,
            FileOpenMode.Append => ReadWrite | Append,
            FileOpenMode.OpenOrCreate => ReadWrite | Create,
            FileOpenMode.CreateNew => ReadWrite | Create | Exclusive,
            _ => ReadWrite | Create | Truncate,
        };
        return OpenBy(() => LinuxLibc.open(path, flags, (int)permissions), path);
    }

    public override SafeFileHandle? TryReopenDirect(SafeFileHandle file)
    {
        int direct = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000; // O_DIRECT
        int descriptor = Libc.open($"/proc/self/fd/{file.DangerousGetHandle()}", ReadOnly | CloseOnExec | direct);
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    public override void SyncData(SafeFileHandle file, string path)
    {
        while (LinuxLibc.fdatasync(file) != 0)
            ThrowUnlessInterrupted("fdatasync", path);
    }

    public override void StartSync(SafeFileHandle file)
    {
        const uint WriteWithoutWaiting = 2; // SYNC_FILE_RANGE_WRITE
        _ = LinuxLibc.sync_file_range(file, offset: 0, length: 0, WriteWithoutWaiting);
    }

    public override void Preallocate(SafeFileHandle file, long length)
    {
        if (LinuxLibc.fallocate(file, 0, 0, length) == 0)
            return;
        int error = Errno.Last;
        if (error != Errno.Interrupted && !Errno.IsUnsupported(error))
        {
            throw new IOException(
                error == Errno.NoSpace ? "no space left on device" : $"fallocate: {Marshal.GetPInvokeErrorMessage(error)}", error);
        }
        RandomAccess.SetLength(file, length);
    }

    public override bool TryLock(SafeFileHandle file, FileLockKind kind, string path)
    {
        const int SetLock = 37; // F_OFD_SETLK, the same number on every architecture.
        if (kind != FileLockKind.OpenFileDescription)
            return base.TryLock(file, kind, path);
        // struct flock of 64-bit Linux: i16 type, i16 whence, pad, i64 start, i64 len, i32 pid. Zero length: to the end.
        byte* description = stackalloc byte[32];
        new Span<byte>(description, 32).Clear();
        *(short*)description = WriteLock;
        int result = LinuxLibc.fcntl(file, SetLock, description);
        return result != 0 && Errno.IsUnknownCommand(Errno.Last) ? base.TryLock(file, kind, path) : IsGranted(result, path);
    }

    /// <summary>Linux grants a write lease only on the one descriptor of a file.</summary>
    public override bool? IsOnlyDescriptor(SafeFileHandle file)
    {
        // Whoever opens the file during the lease causes a signal. SIGURG is ignored; SIGIO, the default, would end the process.
        const int SetSignal = 10, UrgentSignal = 23, SetLease = 1024, Release = 2;
        if (LinuxLibc.fcntl(file, SetSignal, (byte*)UrgentSignal) != 0 || LinuxLibc.fcntl(file, SetLease, (byte*)WriteLock) != 0)
            return Errno.Last == Errno.TryAgain ? false : null;
        return LinuxLibc.fcntl(file, SetLease, (byte*)Release) == 0 ? true : null;
    }

    public override void CopyRights(RealFile from, RealFile to) => FileRights.Copy(from.Handle, to.Handle);

    public override long FindWrittenLength(RealFile file)
    {
        const int SeekData = 3, SeekHole = 4, NoMoreData = 6; // SEEK_DATA, SEEK_HOLE, ENXIO
        long end = 0;
        while (Environment.Is64BitProcess)
        {
            long data = LinuxLibc.lseek(file.Handle, end, SeekData);
            if (data < 0 && Errno.Last == NoMoreData)
                return end;
            if (data < end || (end = LinuxLibc.lseek(file.Handle, data, SeekHole)) <= data)
                break;
        }
        return file.Length;
    }

    public override void DropCache(RealFile file, long offset, long length)
    {
        if (Environment.Is64BitProcess)
            CacheDrop.Run(file, offset, Math.Min(length, FindWrittenLength(file) - offset));
    }

    public override long? FreeBytes(string directory) => Environment.Is64BitProcess ? FreeSpace.Of(directory) : base.FreeBytes(directory);
}
