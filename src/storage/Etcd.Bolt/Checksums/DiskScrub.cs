using System.Runtime.InteropServices;
using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Foundation.Files;

namespace Etcd.Bolt.Checksums;

/// <summary>Compares a part of the file on the disk, not in the kernel's cache, with its checksums.</summary>
/// <param name="view">Entered, so that its pages are not reused meanwhile.</param>
/// <param name="unused">Pages that are not part of that state.</param>
internal sealed unsafe class DiskScrub(IFile file, DatabaseView view, PageBitmap unused, BlockSums sums)
{
    private const int Alignment = PageFormat.MaxPageSizeBytes;

    private readonly int _pageSizeBytes = view.Meta.PageSizeBytes;

    /// <summary>Pages that are wrong on the disk and right in the cache, with their right content.</summary>
    public List<(long Offset, byte[] Page)> Restorable { get; } = [];

    /// <returns>Where to go on; null at the end.</returns>
    /// <exception cref="Foundation.CorruptException">A page is wrong in both places.</exception>
    public long? Run(long offset, int maxBytes)
    {
        long page = Math.Max(offset / _pageSizeBytes, (long)PageId.FirstData), highWater = (long)view.Meta.HighWater;
        while (page < highWater && unused.Contains((ulong)page))
            page++;
        long end = Math.Min(page + Math.Max(maxBytes / _pageSizeBytes, 1), highWater);
        if (page >= end)
            return null;
        int bytes = (int)(end - page) * _pageSizeBytes;
        byte* buffer = (byte*)NativeMemory.AlignedAlloc((nuint)bytes, Alignment);
        try
        {
            bool isRead = TryRead(page, buffer, bytes);
            for (byte* stored = buffer; page < end; page++, stored += _pageSizeBytes)
            {
                if (!unused.Contains((ulong)page) && !((isRead || TryRead(page, stored, _pageSizeBytes)) && FindMismatch(page, stored) < 0))
                    Restorable.Add((page * _pageSizeBytes, ReadCached(page)));
            }
        }
        finally
        {
            NativeMemory.AlignedFree(buffer);
        }
        return end < highWater ? end * _pageSizeBytes : null;
    }

    private bool TryRead(long page, byte* buffer, int bytes)
    {
        try
        {
            return file.ReadUncached(page * _pageSizeBytes, new Span<byte>(buffer, bytes)) == bytes;
        }
        catch (IOException)
        {
            return false;
        }
    }

    // Not through the map, where a page that cannot be read ends the process.
    private byte[] ReadCached(long page)
    {
        byte[] cached = new byte[_pageSizeBytes];
        try
        {
            file.Read(page * _pageSizeBytes, cached);
        }
        catch (IOException failure)
        {
            throw view.Corrupt(page * _pageSizeBytes, $"page {page} cannot be read: {failure.Message}");
        }
        fixed (byte* bytes = cached)
            return FindMismatch(page, bytes) is >= 0 and var block ? throw view.Mismatch(block) : cached;
    }

    private long FindMismatch(long page, byte* bytes)
    {
        long blocks = _pageSizeBytes / BlockSums.BlockBytes;
        return sums.FindMismatch(bytes - (page * _pageSizeBytes), page * blocks, ((page + 1) * blocks) - 1);
    }
}
