using System.Buffers.Binary;

namespace Etcd.Store.Mvcc;

/// <summary>Compares the values of a range by their positions in it.</summary>
/// <remarks>Copies of all values could be larger than the memory, and each read of a value verifies or decrypts it. So every value is read
/// once and abbreviated: where it departs from the first value, and its next eight bytes. Only equal abbreviations need another read.
/// </remarks>
internal sealed class ValueOrder : IComparer<int>
{
    private readonly ValueReader _read;
    private readonly (int Side, ulong Next)[] _abbreviations;
    private byte[]? _left, _right;

    public ValueOrder(int count, ValueReader read)
    {
        _read = read;
        _abbreviations = new (int, ulong)[count];
        ReadOnlySpan<byte> first = count > 0 ? read(0, ref _left) : default;
        for (int position = 1; position < count; position++)
            _abbreviations[position] = Abbreviate(read(position, ref _right), first);
    }

    /// <summary>Returns a value, which stays valid until its buffer is used again.</summary>
    public delegate ReadOnlySpan<byte> ValueReader(int position, ref byte[]? buffer);

    public int Compare(int x, int y)
    {
        int order = _abbreviations[x].CompareTo(_abbreviations[y]);
        bool isDecided = order != 0 || x == y || _abbreviations[x].Side == 0;
        return isDecided ? order : _read(x, ref _left).SequenceCompareTo(_read(y, ref _right));
    }

    /// <summary>The side is zero for a value that equals the first. The more bytes another value shares with it, the nearer to zero is
    /// its side.</summary>
    private static (int Side, ulong Next) Abbreviate(ReadOnlySpan<byte> value, ReadOnlySpan<byte> first)
    {
        int shared = value.CommonPrefixLength(first);
        ReadOnlySpan<byte> rest = value[shared..];
        Span<byte> next = stackalloc byte[sizeof(ulong)];
        next.Clear();
        rest[..Math.Min(rest.Length, next.Length)].CopyTo(next);
        return (Math.Sign(rest.SequenceCompareTo(first[shared..])) * (int.MaxValue - shared), BinaryPrimitives.ReadUInt64BigEndian(next));
    }
}
