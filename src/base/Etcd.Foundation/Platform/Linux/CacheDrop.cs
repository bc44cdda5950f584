using System.Runtime.Versioning;
using Etcd.Foundation.Files;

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
        for (long start = offset / PartBytes * PartBytes; start < offset + length; start += PartBytes)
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
