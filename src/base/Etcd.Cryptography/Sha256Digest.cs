using System.Buffers.Binary;
using System.Numerics;

namespace Etcd.Cryptography;

/// <summary>SHA-256 (FIPS 180-4 §6.2).</summary>
internal sealed class Sha256Digest() : BlockDigest([0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19])
{
    private static readonly uint[] s_constants =
    [
        0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
        0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
        0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
        0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
        0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
        0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
        0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
        0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
    ];

    protected override void Compress(ReadOnlySpan<byte> block)
    {
        Span<uint> words = stackalloc uint[64];
        for (int i = 0; i < 16; i++)
            words[i] = BinaryPrimitives.ReadUInt32BigEndian(block[(i * sizeof(uint))..]);
        for (int i = 16; i < words.Length; i++)
            words[i] = words[i - 16] + Mix(words[i - 15], 7, 18, words[i - 15] >> 3) + words[i - 7] + Mix(words[i - 2], 17, 19, words[i - 2] >> 10);
        (uint a, uint b, uint c, uint d) = (State[0], State[1], State[2], State[3]);
        (uint e, uint f, uint g, uint h) = (State[4], State[5], State[6], State[7]);
        for (int i = 0; i < words.Length; i++)
        {
            uint first = h + Mix(e, 6, 11, BitOperations.RotateRight(e, 25)) + ((e & f) ^ (~e & g)) + s_constants[i] + words[i];
            uint second = Mix(a, 2, 13, BitOperations.RotateRight(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
            (a, b, c, d, e, f, g, h) = (first + second, a, b, c, d + first, e, f, g);
        }
        (State[0], State[1], State[2], State[3]) = (State[0] + a, State[1] + b, State[2] + c, State[3] + d);
        (State[4], State[5], State[6], State[7]) = (State[4] + e, State[5] + f, State[6] + g, State[7] + h);
    }

    private static uint Mix(uint word, int one, int other, uint third) => BitOperations.RotateRight(word, one) ^ BitOperations.RotateRight(word, other) ^ third;
}
