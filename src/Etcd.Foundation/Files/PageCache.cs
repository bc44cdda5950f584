using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Files;

/// <summary>Hints to the kernel's cache of files. None fails, and none changes what a read returns.</summary>
internal static unsafe partial class PageCache
{
    private const int WillNeed = 3, DontNeed = 4;
    private const long ReadAheadBytes = 128 * 1024, ReleasedAtOnceBytes = 4 << 20;

    /// <summary>What this process can expect to keep there. The cache counts against a container's limit, and shares it with the
    /// heap.</summary>
    public static long Bytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2;

    public static void Prefetch(byte* map, long offset, long length)
    {
        // Linux reads no more than the device's read-ahead (128 KiB unless configured) per call, whatever the call asks for.
        for (long start = PageStart(offset), end = offset + length; start < end; start += ReadAheadBytes)
            _ = madvise(map + start, (nuint)Math.Min(ReadAheadBytes, end - start), WillNeed);
    }

    /// <summary>The runs of pages in a part of a map that the cache does not have.</summary>
    public static List<(long Offset, long Length)> FindMissing(byte* map, long offset, long length)
    {
        long start = PageStart(offset), pageBytes = Environment.SystemPageSize;
        byte[] states = new byte[Math.Max((offset + length - start + pageBytes - 1) / pageBytes, 0)];
        List<(long Offset, long Length)> runs = [];
        if (mincore(map + start, (nuint)(states.Length * pageBytes), states) != 0)
            return runs;
        for (int page = 0; page < states.Length; page++)
        {
            int first = page;
            while (page < states.Length && (states[page] & 1) == 0)
                page++;
            if (page > first)
                runs.Add((start + (first * pageBytes), (page - first) * pageBytes));
        }
        return runs;
    }

    /// <summary>The pages stay in the cache, and stop counting as memory of this process until they are read again.</summary>
    public static void Release(byte* map, long offset, long length)
    {
        // In parts: the heap cannot grow during a call.
        for (long start = offset, end = offset + length; start < end; start += ReleasedAtOnceBytes)
            _ = madvise(map + start, (nuint)Math.Min(ReleasedAtOnceBytes, end - start), DontNeed);
    }

    public static void Evict(SafeFileHandle file, long offset, long length)
    {
        try
        {
            if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
                _ = posix_fadvise(file, offset, length, DontNeed);
        }
        catch (ObjectDisposedException)
        {
            // A reader has outlived the file, whose pages go with its map.
        }
    }

    private static long PageStart(long offset) => offset / Environment.SystemPageSize * Environment.SystemPageSize;

    [LibraryImport("libc")]
    private static partial int madvise(byte* address, nuint length, int advice);

    [LibraryImport("libc")]
    private static partial int mincore(byte* address, nuint length, [Out] byte[] states);

    [LibraryImport("libc")]
    private static partial int posix_fadvise(SafeFileHandle fd, long offset, long length, int advice);
}
