using Etcd.Foundation.Threading;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Files;

/// <summary>A file on the machine's own disk, through its descriptor.</summary>
internal sealed class RealFile(string path, SafeFileHandle handle) : IFile
{
    private static readonly byte[] s_zeroPage = new byte[Environment.SystemPageSize];

    private readonly SafeFileHandle _handle = handle;
    private readonly FileUse _use = new(handle);
    private bool _hasFlock;

    public string Path { get; } = path;

    public long Length => RandomAccess.GetLength(_handle);

    /// <summary>Whether <see cref="Path"/> still leads to this file; true if the system does not say.</summary>
    public bool HasItsName => FileStatus.IsAt(_handle, Path);

    public bool HasOtherUsers => FileStatus.HasNoName(_handle) && IsOnlyUser == false;

    /// <summary>Whether nobody else has the file open or mapped; null if the kernel does not say that of other processes.</summary>
    private bool? IsOnlyUser => _use.IsOnlyOne ? Posix.IsOnlyDescriptor(_handle) : false;

    public int Read(long offset, Span<byte> buffer)
    {
        int total = 0;
        while (total < buffer.Length)
        {
            int read = RandomAccess.Read(_handle, buffer[total..], offset + total);
            if (read == 0)
                break;
            total += read;
        }
        return total;
    }

    public int ReadUncached(long offset, Span<byte> buffer)
    {
        const int InputOutputError = 5;
        using SafeFileHandle? direct = OperatingSystem.IsLinux() ? Posix.TryReopenDirect(_handle) : null;
        try
        {
            if (direct is not null && RandomAccess.Read(direct, buffer, offset) == buffer.Length)
                return buffer.Length;
        }
        catch (Exception unfit) when (unfit is ArgumentException or IOException { HResult: not InputOutputError })
        {
            // The file system wants another alignment.
        }
        return Read(offset, buffer);
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes) => RandomAccess.Write(_handle, bytes, offset);

    // Page by page, because Linux caches a large write as one large folio, and counts all of that as written at each later sync.
    public void WriteZeros(long offset, int length)
    {
        for (long end = offset + length, next; offset < end; offset = next)
        {
            next = Math.Min(end, ((offset / s_zeroPage.Length) + 1) * s_zeroPage.Length);
            Write(offset, s_zeroPage.AsSpan(0, (int)(next - offset)));
        }
    }

    public void SetLength(long length) => RandomAccess.SetLength(_handle, length);

    public void Preallocate(long length)
    {
        if (Length >= length)
            return;
        if (!OperatingSystem.IsLinux() || !Posix.TryAllocate(_handle, length))
            RandomAccess.SetLength(_handle, length);
    }

    public void SyncData()
    {
        ThreadRules.AssertMayBlock("a file is synced");
        if (OperatingSystem.IsLinux())
            Posix.SyncData(_handle, Path);
        else
            RandomAccess.FlushToDisk(_handle);
    }

    public void Sync()
    {
        ThreadRules.AssertMayBlock("a file is synced");
        if (OperatingSystem.IsLinux())
            Posix.Sync(_handle, Path);
        else
            RandomAccess.FlushToDisk(_handle);
    }

    public bool TryLock(FileLockKind kind)
    {
        if (OperatingSystem.IsWindows())
            return true;
        bool isLocked = Posix.TryLock(_handle, kind, Path);
        _hasFlock |= isLocked && kind is FileLockKind.FlockExclusive or FileLockKind.FlockShared;
        return isLocked;
    }

    public IFileMapping Map(long length) => new RealFileMapping(_handle, length, Path);

    public void CopyRightsOf(IFile other)
    {
        if (other is not RealFile real)
            return;
        if (OperatingSystem.IsLinux())
            FileRights.Copy(real._handle, _handle);
        else if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(_handle, File.GetUnixFileMode(real._handle));
    }

    public void LeaveCache(long finalBytes)
    {
        // Only the end: pages that are mapped stay, and every call would visit them all again.
        const long RecentBytes = 32 << 20;
        if (finalBytes > PageCache.Bytes)
            PageCache.Evict(_handle, Math.Max(Length - RecentBytes, 0), RecentBytes);
    }

    public void DropCache(long offset, long length)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
            CacheDrop.Run(this, _handle, offset, Math.Min(length, Length - offset));
    }

    public void FreeSlowly(CancellationToken hurry)
    {
        const int PieceBytes = 2 << 20, PauseMilliseconds = 2;
        if (Length <= PieceBytes || !FileStatus.HasNoName(_handle) || IsOnlyUser != true)
            return;
        Posix.SyncDirectory(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path))!); // A power cut must not bring half of it back.
        for (long length = Length - PieceBytes; length > 0 && !hurry.IsCancellationRequested; length -= PieceBytes)
        {
            SetLength(length);
            Thread.Sleep(PauseMilliseconds);
        }
    }

    public void Dispose()
    {
        // Closing is not enough while another thread starts a process: until its exec, the child shares the descriptor and its lock.
        if (_hasFlock && !_handle.IsClosed)
            Posix.Unlock(_handle);
        _handle.Dispose();
        _use.Dispose();
    }
}
