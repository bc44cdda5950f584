namespace Etcd.Http.Http2.Headers;

/// <summary>Reads texts in the code of RFC 7541, appendix B.</summary>
/// <remarks>The code is canonical: sorted by length, then by symbol, codes count upwards. So the lengths determine all codes, and a code is found by
/// comparing the next bits with the end of each length's codes.</remarks>
internal static class Huffman
{
    /// <summary>A text gets at most this much longer when it is decoded: the shortest codes have five bits.</summary>
    public static int MaxDecodedBytes(int encodedBytes) => encodedBytes * 8 / ShortestCode;

    private const int ShortestCode = 5, LongestCode = 30, EndOfText = 256;

    /// <summary>Bits of each symbol's code: bytes 0 to 255, then the end of the text, which must not be sent.</summary>
    private static ReadOnlySpan<byte> Lengths =>
    [
        13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
        6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
        13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
        15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
        20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
        22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
        26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
        20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
        30,
    ];

    private static readonly short[] s_symbols = [.. Enumerable.Range(0, EndOfText + 1).Order(new ByLength()).Select(static symbol => (short)symbol)];
    // Per length: the first number after its codes, moved to the top of 32 bits; and what to add to a code to find its symbol.
    private static readonly ulong[] s_ends = new ulong[LongestCode + 1];
    private static readonly int[] s_offsets = new int[LongestCode + 1];

    static Huffman()
    {
        int code = 0, position = 0;
        for (int length = 1; length <= LongestCode; length++)
        {
            code <<= 1;
            s_offsets[length] = position - code;
            int count = Lengths.Count((byte)length);
            position += count;
            code += count;
            s_ends[length] = (ulong)(uint)code << (32 - length);
        }
    }

    /// <param name="text">At least <see cref="MaxDecodedBytes"/> long.</param>
    /// <returns>Bytes of the text; -1 if <paramref name="encoded"/> is not valid.</returns>
    public static int Decode(ReadOnlySpan<byte> encoded, Span<byte> text)
    {
        ulong window = 0; // The next bits, from the top.
        int bits = 0, written = 0;
        while (true)
        {
            for (; bits <= 56 && !encoded.IsEmpty; bits += 8)
            {
                window |= (ulong)encoded[0] << (56 - bits);
                encoded = encoded[1..];
            }
            uint next = (uint)(window >> 32);
            int length = ShortestCode;
            while (length < LongestCode && next >= s_ends[length])
                length++;
            if (length > bits)
                break;
            int symbol = s_symbols[(int)(next >> (32 - length)) + s_offsets[length]];
            if (symbol == EndOfText)
                return -1; // RFC 7541 §5.2.
            text[written++] = (byte)symbol;
            window <<= length;
            bits -= length;
        }
        // The rest fills the last byte with ones, fewer than eight (RFC 7541 §5.2).
        return bits < 8 && window == ~(ulong.MaxValue >> bits) ? written : -1;
    }

    private sealed class ByLength : IComparer<int>
    {
        public int Compare(int x, int y) => Lengths[x] != Lengths[y] ? Lengths[x] - Lengths[y] : x - y;
    }
}
