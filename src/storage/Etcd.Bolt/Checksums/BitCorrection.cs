using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Foundation.Files;

namespace Etcd.Bolt.Checksums;

/// <summary>Corrects blocks in which exactly one bit has flipped.</summary>
/// <remarks>Two blocks of 512 bytes with the same CRC-32C differ in six bits or more, so up to four flipped bits are never taken for one.
/// Random damage is, once in a million times.</remarks>
internal static unsafe class BitCorrection
{
    private const uint Polynomial = 0x82F63B78;

    /// <summary>Writes the corrected blocks. The caller syncs.</summary>
    /// <returns>Offsets of the bytes that were changed.</returns>
    public static List<long> Run(IFile file, MappedFile map, Meta meta, BlockSums sums)
    {
        List<long> corrected = [];
        long last = (meta.SizeBytes / BlockSums.BlockBytes) - 1;
        long block = (long)PageId.FirstData * meta.PageSizeBytes / BlockSums.BlockBytes;
        for (; (block = FindMismatch(map, sums, block, last)) >= 0; block++)
        {
            byte* found = map.Pointer + (block * BlockSums.BlockBytes);
            if (FindBit(BlockSums.Compute(found) ^ sums[block]) is not { } bit)
                continue;
            byte[] right = new ReadOnlySpan<byte>(found, BlockSums.BlockBytes).ToArray();
            right[bit / 8] ^= (byte)(1 << (bit % 8));
            file.Write(block * BlockSums.BlockBytes, right);
            corrected.Add((block * BlockSums.BlockBytes) + (bit / 8));
        }
        return corrected;
    }

    private static long FindMismatch(MappedFile map, BlockSums sums, long first, long last)
    {
        const int WindowBlocks = ReadAhead.WindowBytes / BlockSums.BlockBytes;
        for (; first <= last; first += WindowBlocks)
        {
            map.Prefetch(first * BlockSums.BlockBytes, 2 * ReadAhead.WindowBytes);
            if (sums.FindMismatch(map.Pointer, first, Math.Min(first + WindowBlocks - 1, last)) is >= 0 and var block)
                return block;
        }
        return -1;
    }

    /// <summary>A CRC is linear: what one bit does to it depends only on how many bits follow.</summary>
    private static int? FindBit(uint difference)
    {
        uint effect = 1;
        for (int bit = (8 * BlockSums.BlockBytes) - 1; bit >= 0; bit--)
        {
            effect = (effect >> 1) ^ ((effect & 1) * Polynomial);
            if (effect == difference)
                return bit;
        }
        return null;
    }
}
