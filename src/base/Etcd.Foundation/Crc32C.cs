using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Etcd.Foundation;

/// <summary>CRC-32C (Castagnoli, reflected polynomial 0x82F63B78), the checksum of WAL records and .snap files.</summary>
/// <remarks>The value of "123456789" is 0xE3069283. <see cref="BitOperations.Crc32C(uint, ulong)"/> is one instruction on
/// x86-64 (SSE4.2) and Arm64, and a table elsewhere.</remarks>
public static class Crc32C
{
    private const int BlockWords = 8;

    private static readonly Joiner s_blocks = new(BlockWords * sizeof(ulong));

    /// <summary>The checksum of <paramref name="bytes"/> alone.</summary>
    public static uint Compute(ReadOnlySpan<byte> bytes) => Update(0, bytes);

    /// <summary>The checksum of everything that <paramref name="crc"/> covers, followed by <paramref name="bytes"/>.</summary>
    /// <param name="crc">The checksum so far; 0 before the first byte.</param>
    /// <param name="bytes">What follows.</param>
    /// <remarks><c>Update(Update(0, a), b) == Compute(a + b)</c>, so a checksum can be carried from record to record.</remarks>
    public static uint Update(uint crc, ReadOnlySpan<byte> bytes)
    {
        uint state = ~crc; // The register between calls is inverted; a finished checksum is inverted back.
        ReadOnlySpan<ulong> words = MemoryMarshal.Cast<byte, ulong>(bytes);
        ReadOnlySpan<byte> rest = bytes[(words.Length * sizeof(ulong))..];
        // The checksum is linear, so each block can begin with an empty register. The processor then works on three blocks at a time,
        // while a single chain would wait for each instruction's result.
        for (; words.Length >= BlockWords; words = words[BlockWords..])
        {
            uint half = Add(Add(Add(Add(0, words[0]), words[1]), words[2]), words[3]);
            state = s_blocks.Join(state, Add(Add(Add(Add(half, words[4]), words[5]), words[6]), words[7]));
        }
        foreach (ulong word in words)
            state = Add(state, word);
        foreach (byte one in rest)
            state = BitOperations.Crc32C(state, one);
        return ~state;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Add(uint state, ulong word) =>
        BitOperations.Crc32C(state, BitConverter.IsLittleEndian ? word : BinaryPrimitives.ReverseEndianness(word));

    /// <summary>Finds the checksum of two runs of bytes from the checksum of each, if the second has a fixed length.</summary>
    public readonly struct Joiner
    {
        /// <summary>What that many zeros make of each value of each of the register's four bytes.</summary>
        private readonly uint[] _afterZeros = new uint[sizeof(uint) << 8];

        /// <param name="secondBytes">A multiple of 8.</param>
        public Joiner(int secondBytes)
        {
            for (int i = 0; i < _afterZeros.Length; i++)
            {
                _afterZeros[i] = (uint)(byte)i << (8 * (i >> 8));
                for (int word = 0; word < secondBytes / sizeof(ulong); word++)
                    _afterZeros[i] = Add(_afterZeros[i], 0);
            }
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public uint Join(uint first, uint second) => second ^ _afterZeros[(byte)first] ^ _afterZeros[0x100 + (byte)(first >> 8)]
            ^ _afterZeros[0x200 + (byte)(first >> 16)] ^ _afterZeros[0x300 + (first >> 24)];
    }
}
