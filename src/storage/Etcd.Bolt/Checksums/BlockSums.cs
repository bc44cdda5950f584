using System.Numerics;
using System.Runtime.CompilerServices;
using Etcd.Foundation;

namespace Etcd.Bolt.Checksums;

/// <summary>The CRC-32C of every 512 bytes of a database file, in memory (docs/formats/checksums.md).</summary>
/// <remarks>Only the writer changes it, and only for pages that no reader sees, so readers take no lock. The sums of free pages mean
/// nothing.</remarks>
internal sealed unsafe class BlockSums
{
    public const int BlockBytes = 512;

    private const int ChunkShift = 12, ChunkSums = 1 << ChunkShift;
    private const int BlockWords = BlockBytes / sizeof(ulong), BlocksAhead = 6;

    private static readonly Crc32C.Joiner s_blocks = new(BlockBytes);

    private volatile uint[][] _chunks = [];
    private int _chunkCount;

    /// <summary>Memory that it takes.</summary>
    public long Bytes => (long)_chunkCount * ChunkSums * sizeof(uint);

    /// <summary>Whether any reader of the file has found damage since it was opened.</summary>
    public bool HasFoundDamage { get; set; }

    public ref uint this[long block] => ref _chunks[block >> ChunkShift][block & (ChunkSums - 1)];

    public static uint Compute(byte* block) => Compute(block, block, block).First;

    /// <summary>Makes room for the sums of so many blocks.</summary>
    public void Grow(long blocks)
    {
        int wanted = (int)((blocks + ChunkSums - 1) >> ChunkShift);
        uint[][] chunks = _chunks;
        if (wanted > chunks.Length)
            Array.Resize(ref chunks, 2 * wanted);
        // On the pinned heap. Among large values, which die soon, each chunk would keep megabytes of the ordinary heap from being freed.
        for (; _chunkCount < wanted; _chunkCount++)
            chunks[_chunkCount] = GC.AllocateArray<uint>(ChunkSums, pinned: true);
        _chunks = chunks;
    }

    /// <summary>Takes the sums of whole blocks as they are.</summary>
    public void Set(long first, byte* bytes, long blocks)
    {
        for (long i = 0; i < blocks; i += 3)
        {
            long j = Math.Min(i + 1, blocks - 1), k = Math.Min(i + 2, blocks - 1);
            (this[first + i], this[first + j], this[first + k]) =
                Compute(bytes + (i * BlockBytes), bytes + (j * BlockBytes), bytes + (k * BlockBytes));
        }
    }

    /// <param name="file">Where block 0 is, or would be.</param>
    /// <returns>The first block from <paramref name="first"/> to <paramref name="last"/> that does not match; -1 if all do.</returns>
    public long FindMismatch(byte* file, long first, long last)
    {
        for (long block = first; block <= last; block += 3)
        {
            ProcessorCache.Prefetch(file + ((block + BlocksAhead) * BlockBytes), Math.Min(last + 1 - block - BlocksAhead, 3) * BlockBytes);
            if (FindMismatch(file, block, Math.Min(block + 1, last), Math.Min(block + 2, last)) is >= 0 and var found)
                return found;
        }
        return -1;
    }

    /// <summary>Three blocks take as long as one, because the processor runs three CRC instructions at a time.</summary>
    /// <returns>One that does not match; -1 if all do.</returns>
    public long FindMismatch(byte* file, long a, long b, long c)
    {
        // Read first, so that these cache misses overlap with those of the blocks.
        (uint First, uint Second, uint Third) wanted = (this[a], this[b], this[c]);
        (uint first, uint second, uint third) = Compute(file + (a * BlockBytes), file + (b * BlockBytes), file + (c * BlockBytes));
        return first != wanted.First ? a : second != wanted.Second ? b : third != wanted.Third ? c : -1;
    }

    /// <summary>As <see cref="Crc32C.Update"/>, for bytes of the file that match their sums. Whole blocks are not read again.</summary>
    public uint UpdateCrc(uint crc, long offset, ReadOnlySpan<byte> verified)
    {
        int head = (int)Math.Min(-offset & (BlockBytes - 1), verified.Length);
        crc = Crc32C.Update(crc, verified[..head]);
        verified = verified[head..];
        for (long block = (offset + head) / BlockBytes; verified.Length >= BlockBytes; verified = verified[BlockBytes..])
            crc = s_blocks.Join(crc, this[block++]);
        return Crc32C.Update(crc, verified);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static (uint First, uint Second, uint Third) Compute(byte* a, byte* b, byte* c)
    {
        uint first = uint.MaxValue, second = uint.MaxValue, third = uint.MaxValue;
        for (int i = 0; i < BlockWords; i++)
        {
            first = BitOperations.Crc32C(first, ((ulong*)a)[i]);
            second = BitOperations.Crc32C(second, ((ulong*)b)[i]);
            third = BitOperations.Crc32C(third, ((ulong*)c)[i]);
        }
        return (~first, ~second, ~third);
    }
}
