using System.Runtime.Versioning;
using Etcd.Foundation.Files;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>A memory map of a file on the machine's own disk. It may outlive the descriptor.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed unsafe class UnixMapping(SafeFileHandle handle, long length, string path) : IFileMapping
{
    /// <summary>Many times what a pass reads ahead, so that a slow one keeps its pages beside a quick one.</summary>
    private const long MostBorrowedBytes = 64 << 20;

    /// <summary>What passes have brought into the cache, oldest first. Its own lock.</summary>
    private readonly Queue<(long Offset, long Length)> _borrowed = new();
    private long _borrowedBytes;

    public byte* Pointer { get; private set; } = Map(handle, length, path);

    // Initialized after the map, so that a map that fails is not counted.
    private readonly FileUse _use = new(handle);

    public long Length => length;

    public long CacheBytes { get; } = PageCache.Bytes;

    public void Prefetch(long offset, long length) => PageCache.Prefetch(Pointer, offset, Math.Min(length, Length - offset));

    public void PrefetchOnce(long offset, long length)
    {
        List<(long Offset, long Length)> runs = PageCache.PrefetchAndFindNew(Pointer, offset, Math.Min(length, Length - offset));
        lock (_borrowed)
        {
            foreach ((long Offset, long Length) run in runs)
            {
                _borrowed.Enqueue(run);
                _borrowedBytes += run.Length;
            }
            while (_borrowedBytes > Math.Min(MostBorrowedBytes, CacheBytes / 4))
                GiveBack(_borrowed.Dequeue());
        }
    }

    public void ReleasePages(long length) => PageCache.Release(Pointer, offset: 0, Math.Min(length, Length));

    public void Dispose()
    {
        if (Pointer is null)
            return;
        _ = Libc.munmap(Pointer, (nuint)Length);
        Pointer = null;
        _use.Dispose();
    }

    private static byte* Map(SafeFileHandle handle, long length, string path)
    {
        const int ProtectRead = 1, MapShared = 1, AdviceRandom = 1;
        byte* pointer = Libc.mmap(null, (nuint)length, ProtectRead, MapShared, handle, 0);
        if (pointer == (byte*)-1)
            throw Errno.Failure("mmap", path);
        _ = Libc.madvise(pointer, (nuint)length, AdviceRandom); // As bbolt: read-ahead only wastes page cache on a B+tree.
        return pointer;
    }

    private void GiveBack((long Offset, long Length) run)
    {
        _borrowedBytes -= run.Length;
        PageCache.Release(Pointer, run.Offset, run.Length); // The kernel evicts no page that is mapped.
        PageCache.Evict(handle, run.Offset, run.Length);
    }
}
