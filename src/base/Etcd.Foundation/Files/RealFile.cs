using Etcd.Foundation.Platform;
using Etcd.Foundation.Threading;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Files;

/// <summary>A file on the machine's own disk, through its descriptor.</summary>
internal sealed class RealFile(string path, SafeFileHandle handle) : IFile
{
    private static readonly byte[] s_zeroPage = new byte[Environment.SystemPageSize];

    private readonly FileUse _use = new(handle);
    private FileLockKind? _lock;
    private Task _syncBehind = Task.CompletedTask;

    public SafeFileHandle Handle { get; } = handle;

    public string Path { get; } = path;

    public long Length => RandomAccess.GetLength(Handle);

    /// <summary>Whether <see cref="Path"/> still leads to this file; true if the system does not say.</summary>
    public bool HasItsName => FileStatus.IsAt(Handle, Path);

    public bool ResizesUnderMaps => Os.IsUnix;

    public bool HasOtherUsers => FileStatus.HasNoName(Handle) && IsOnlyUser == false;

    /// <summary>Whether nobody else has the file open or mapped; null if the kernel does not say that of other processes.</summary>
    private bool? IsOnlyUser => _use.IsOnlyOne ? Os.Files.IsOnlyDescriptor(Handle) : false;

    public int Read(long offset, Span<byte> buffer)
    {
        int total = 0;
        while (total < buffer.Length)
        {
            int read = RandomAccess.Read(Handle, buffer[total..], offset + total);
            if (read == 0)
                break;
            total += read;
        }
        return total;
    }

    public int ReadUncached(long offset, Span<byte> buffer)
    {
        using SafeFileHandle? direct = Os.Files.TryReopenDirect(Handle);
        try
        {
            if (direct is not null && RandomAccess.Read(direct, buffer, offset) == buffer.Length)
                return buffer.Length;
        }
        catch (Exception unfit) when (unfit is ArgumentException or IOException { HResult: not Errno.InputOutput })
        {
            // The file system wants another alignment.
        }
        return Read(offset, buffer);
    }

    public void Write(long offset, ReadOnlySpan<byte> bytes) => Os.Files.Write(Handle, bytes, offset, Path);

    // Page by page, because Linux caches a large write as one large folio, and counts all of that as written at each later sync.
    public void WriteZeros(long offset, int length)
    {
        for (long end = offset + length, next; offset < end; offset = next)
        {
            next = Math.Min(end, ((offset / s_zeroPage.Length) + 1) * s_zeroPage.Length);
            Write(offset, s_zeroPage.AsSpan(0, (int)(next - offset)));
        }
    }

    public void SetLength(long length) => RandomAccess.SetLength(Handle, length);

    public void Preallocate(long length)
    {
        if (Length < length)
            Os.Files.Preallocate(Handle, length);
    }

    public void SyncData()
    {
        BeginSync();
        Os.Files.SyncData(Handle, Path);
    }

    public void Sync()
    {
        BeginSync();
        Os.Files.Sync(Handle, Path);
    }

    public void StartSync() => Os.Files.StartSync(Handle);

    public void SyncBehind(long finalBytes)
    {
        BeginSync();
        _syncBehind = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Run()
        {
            Os.Files.SyncData(Handle, Path);
            LeaveCache(finalBytes);
        }
    }

    public bool TryLock(FileLockKind kind)
    {
        // On Windows, a second lock would conflict with the first.
        if (_lock != kind && !Os.Files.TryLock(Handle, kind, Path))
            return false;
        _lock = kind;
        return true;
    }

    public IFileMapping Map(long length) => Os.Files.Map(Handle, length, Path);

    public void CopyRightsOf(IFile other)
    {
        if (other is RealFile real)
            Os.Files.CopyRights(real, this);
    }

    public void LeaveCache(long finalBytes)
    {
        // Only the end: pages that are mapped stay, and every call would visit them all again.
        const long RecentBytes = 32 << 20;
        if (finalBytes > PageCache.Bytes)
            PageCache.Evict(Handle, Math.Max(Length - RecentBytes, 0), RecentBytes);
    }

    public long FindWrittenLength() => Os.Files.FindWrittenLength(this);

    public void DropCache(long offset, long length) => Os.Files.DropCache(this, offset, length);

    public void FreeSlowly(CancellationToken hurry)
    {
        const int PieceBytes = 2 << 20, PauseMilliseconds = 2;
        if (Length <= PieceBytes || !FileStatus.HasNoName(Handle) || IsOnlyUser != true)
            return;
        // A power cut must not bring half of it back.
        Os.Files.SyncDirectory(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path))!);
        for (long length = Length - PieceBytes; length > 0 && !hurry.IsCancellationRequested; length -= PieceBytes)
        {
            SetLength(length);
            Thread.Sleep(PauseMilliseconds);
        }
    }

    public void Dispose()
    {
        _syncBehind.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        // Closing is not enough while another thread starts a process: until its exec, the child shares the descriptor and its lock.
        if (_lock is { } kind && !Handle.IsClosed)
            Os.Files.Unlock(Handle, kind);
        Handle.Dispose();
        _use.Dispose();
    }

    /// <summary>The kernel reports a lost write to only one sync, so the failure of an earlier one must not be passed over.</summary>
    private void BeginSync()
    {
        ThreadRules.AssertMayBlock("a file is synced");
        _syncBehind.GetAwaiter().GetResult();
    }
}
