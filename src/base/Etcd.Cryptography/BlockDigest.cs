using System.Buffers.Binary;

namespace Etcd.Cryptography;

/// <summary>What MD5, SHA-1 and SHA-256 have in common (FIPS 180-4 §5): blocks of 64 bytes and a state of 32-bit words.</summary>
/// <param name="state">At the beginning; changed from then on.</param>
internal abstract class BlockDigest(uint[] state, bool isLittleEndian = false) : Digest
{
    public const int BlockBytes = 64;

    private const int LengthBytes = 8;

    private readonly byte[] _block = new byte[BlockBytes];
    private long _length;

    protected uint[] State { get; } = state;

    public override void Append(ReadOnlySpan<byte> data)
    {
        int filled = (int)(_length % BlockBytes);
        _length += data.Length;
        if (filled > 0)
        {
            int taken = Math.Min(BlockBytes - filled, data.Length);
            data[..taken].CopyTo(_block.AsSpan(filled));
            data = data[taken..];
            if (filled + taken < BlockBytes)
                return;
            Compress(_block);
        }
        for (; data.Length >= BlockBytes; data = data[BlockBytes..])
            Compress(data[..BlockBytes]);
        data.CopyTo(_block);
    }

    public override byte[] Finish()
    {
        // One bit, zeros up to the end of a block, and there the length in bits.
        Span<byte> padding = stackalloc byte[BlockBytes + LengthBytes];
        padding.Clear();
        padding[0] = 0x80;
        int length = (int)(BlockBytes - ((_length + LengthBytes) % BlockBytes));
        long bits = _length * 8;
        BinaryPrimitives.WriteInt64BigEndian(padding[length..], isLittleEndian ? BinaryPrimitives.ReverseEndianness(bits) : bits);
        Append(padding[..(length + LengthBytes)]);
        if (isLittleEndian)
            BinaryPrimitives.ReverseEndianness(State, State);
        byte[] hash = new byte[State.Length * sizeof(uint)];
        for (int i = 0; i < State.Length; i++)
            BinaryPrimitives.WriteUInt32BigEndian(hash.AsSpan(i * sizeof(uint)), State[i]);
        return hash;
    }

    /// <param name="block">64 bytes.</param>
    protected abstract void Compress(ReadOnlySpan<byte> block);
}
