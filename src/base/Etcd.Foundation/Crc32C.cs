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

    /// <summary>What a block of zeros makes of each value of each of the register's four bytes.</summary>
    private static readonly uint[] s_afterZeros = ComputeAfterZeros();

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
            state = AfterZeros(state) ^ Add(Add(Add(Add(half, words[4]), words[5]), words[6]), words[7]);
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

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint AfterZeros(uint state) => s_afterZeros[(byte)state] ^ s_afterZeros[0x100 + (byte)(state >> 8)]
        ^ s_afterZeros[0x200 + (byte)(state >> 16)] ^ s_afterZeros[0x300 + (state >> 24)];

    private static uint[] ComputeAfterZeros()
    {
        uint[] table = new uint[sizeof(uint) << 8];
        for (int i = 0; i < table.Length; i++)
        {
            table[i] = (uint)(byte)i << (8 * (i >> 8));
            for (int word = 0; word < BlockWords; word++)
                table[i] = Add(table[i], 0);
        }
        return table;
    }
}
