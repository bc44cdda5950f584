using System.Runtime.Versioning;
using Etcd.Foundation.Files;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Implements <see cref="IFile.DropCache"/> on Linux.</summary>
/// <remarks>Once a page that ext4 has failed to write leaves the cache, reads of it can fail until the volume is mounted again. So each
/// part is copied first, and such a page is written again from the copy.</remarks>
[SupportedOSPlatform("linux")]
internal static class CacheDrop
{
    /// <summary>The size of a large page, which the kernel keeps if a range covers it only in part.</summary>
    private const int PartBytes = 2 << 20;

    public static void Run(RealFile file, long offset, long length)
    {
        byte[] cached = GC.AllocateUninitializedArray<byte>(PartBytes);
        long first = offset / PartBytes * PartBytes, end = first;
        // Before the first read, whose read-ahead would make the preallocated rest of a file count as data.
        while (end < offset + length && MayHaveDataFrom(file.Handle, end))
            end += PartBytes;
        for (long start = first; start < end; start += PartBytes)
        {
            try
            {
                int bytes = file.Read(start, cached);
                PageCache.Evict(file.Handle, start, PartBytes);
                RewriteUnreadable(file, start, cached.AsSpan(0, bytes));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // The caller's own read of these bytes reports it.
                PageCache.Evict(file.Handle, start, PartBytes);
            }
        }
    }

    /// <summary>False if nothing was ever written at or after that offset.</summary>
    private static bool MayHaveDataFrom(SafeFileHandle handle, long offset)
    {
        const int SeekData = 3, NoMoreData = 6; // SEEK_DATA, ENXIO
        return LinuxLibc.lseek(handle, offset, SeekData) >= 0 || Errno.Last != NoMoreData;
    }

    private static void RewriteUnreadable(RealFile file, long start, ReadOnlySpan<byte> cached)
    {
        int pageBytes = Environment.SystemPageSize;
        for (int at = 0; at < cached.Length; at += pageBytes)
        {
            try
            {
                file.Read(start + at, [0]);
            }
            catch (IOException)
            {
                using IFile writable = RealFileSystem.Instance.OpenFile(file.Path, FileOpenMode.ReadWrite);
                writable.Write(start + at, cached[at..Math.Min(at + pageBytes, cached.Length)]);
                writable.SyncData();
            }
        }
    }
}
