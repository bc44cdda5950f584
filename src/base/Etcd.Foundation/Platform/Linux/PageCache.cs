using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Etcd.Foundation.Platform;

/// <summary>Hints to the kernel's cache of files. None fails, and none changes what a read returns.</summary>
internal static unsafe class PageCache
{
    private const int WillNeed = 3, DontNeed = 4;
    private const long ReadAheadBytes = 128 * 1024, ReleasedAtOnceBytes = 4 << 20;

    /// <summary>What this process can expect to keep there. The cache counts against a container's limit, and shares it with the
    /// heap.</summary>
    public static long Bytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 2;

    [UnsupportedOSPlatform("windows")]
    public static void Prefetch(byte* map, long offset, long length)
    {
        // Linux reads no more than the device's read-ahead (128 KiB unless configured) per call, whatever the call asks for.
        for (long start = PageStart(offset), end = offset + length; start < end; start += ReadAheadBytes)
            _ = Libc.madvise(map + start, (nuint)Math.Min(ReadAheadBytes, end - start), WillNeed);
    }

    /// <summary>As <see cref="Prefetch"/>.</summary>
    /// <returns>The runs of pages that it may have brought in: none if the disk was not asked, else those that nobody has read through this
    /// map.</returns>
    /// <remarks><c>mincore</c> would be exact, but a unit with <c>SystemCallFilter=@system-service</c> kills its caller.</remarks>
    [UnsupportedOSPlatform("windows")]
    public static List<(long Offset, long Length)> PrefetchAndFindNew(byte* map, long offset, long length)
    {
        long blocks = CountBlocksRead();
        Prefetch(map, offset, length);
        return CountBlocksRead() == blocks ? [] : FindUnmapped(map, offset, length);
    }

    /// <summary>The pages stay in the cache, and stop counting as memory of this process until they are read again.</summary>
    [UnsupportedOSPlatform("windows")]
    public static void Release(byte* map, long offset, long length)
    {
        // In parts: the heap cannot grow during a call.
        for (long start = offset, end = offset + length; start < end; start += ReleasedAtOnceBytes)
            _ = Libc.madvise(map + start, (nuint)Math.Min(ReleasedAtOnceBytes, end - start), DontNeed);
    }

    public static void Evict(SafeFileHandle file, long offset, long length)
    {
        try
        {
            if (Os.IsLinux && Environment.Is64BitProcess)
                _ = LinuxLibc.posix_fadvise(file, offset, length, DontNeed);
        }
        catch (ObjectDisposedException)
        {
            // A reader has outlived the file, whose pages go with its map.
        }
    }

    /// <summary>What this thread has asked of disks; 0 where that is unknown.</summary>
    private static long CountBlocksRead()
    {
        const int OfThread = 1, UsageWords = 18, BlocksReadWord = 11; // RUSAGE_THREAD, struct rusage, ru_inblock
        Span<long> usage = stackalloc long[UsageWords];
        return Os.IsLinux && Environment.Is64BitProcess && LinuxLibc.getrusage(OfThread, usage) == 0 ? usage[BlocksReadWord] : 0;
    }

    private static List<(long Offset, long Length)> FindUnmapped(byte* map, long offset, long length)
    {
        const ulong Present = 1UL << 63;
        long start = PageStart(offset), pageBytes = Environment.SystemPageSize;
        Span<ulong> states = ReadPageTable((long)(map + start) / pageBytes, (offset + length - start + pageBytes - 1) / pageBytes);
        List<(long Offset, long Length)> runs = [];
        for (int page = 0; page < states.Length; page++)
        {
            int first = page;
            while (page < states.Length && (states[page] & Present) == 0)
                page++;
            if (page > first)
                runs.Add((start + (first * pageBytes), (page - first) * pageBytes));
        }
        return runs;
    }

    /// <returns>One word for each page, as proc_pid_pagemap(5) describes it; none if a sandbox hides them.</returns>
    private static Span<ulong> ReadPageTable(long firstPage, long pages)
    {
        try
        {
            using SafeFileHandle table = File.OpenHandle("/proc/self/pagemap");
            Span<ulong> states = new ulong[Math.Max(pages, 0)];
            return states[..(RandomAccess.Read(table, MemoryMarshal.AsBytes(states), firstPage * sizeof(ulong)) / sizeof(ulong))];
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static long PageStart(long offset) => offset / Environment.SystemPageSize * Environment.SystemPageSize;
}
