using System.Buffers.Binary;
using System.Numerics;

namespace Etcd.Cryptography;

/// <summary>SHA-1 (FIPS 180-4 §6.1), for ids only: it can be forged.</summary>
internal sealed class Sha1Digest() : BlockDigest([0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0])
{
    protected override void Compress(ReadOnlySpan<byte> block)
    {
        Span<uint> words = stackalloc uint[80];
        for (int i = 0; i < 16; i++)
            words[i] = BinaryPrimitives.ReadUInt32BigEndian(block[(i * sizeof(uint))..]);
        for (int i = 16; i < words.Length; i++)
            words[i] = BitOperations.RotateLeft(words[i - 3] ^ words[i - 8] ^ words[i - 14] ^ words[i - 16], 1);
        (uint a, uint b, uint c, uint d, uint e) = (State[0], State[1], State[2], State[3], State[4]);
        for (int i = 0; i < words.Length; i++)
        {
            (uint mixed, uint constant) = (i / 20) switch
            {
                0 => ((b & c) | (~b & d), 0x5a827999u),
                1 => (b ^ c ^ d, 0x6ed9eba1u),
                2 => ((b & c) | (b & d) | (c & d), 0x8f1bbcdcu),
                _ => (b ^ c ^ d, 0xca62c1d6u),
            };
            (a, b, c, d, e) = (BitOperations.RotateLeft(a, 5) + mixed + e + constant + words[i], a, BitOperations.RotateLeft(b, 30), c, d);
        }
        (State[0], State[1], State[2], State[3], State[4]) = (State[0] + a, State[1] + b, State[2] + c, State[3] + d, State[4] + e);
    }
}
