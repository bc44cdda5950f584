namespace Etcd.Proxy.Calls;

/// <summary>One key, or the keys from one up to another, as requests name them.</summary>
/// <param name="Key">The first.</param>
/// <param name="RangeEnd">Exclusive; empty: only <paramref name="Key"/>; one zero byte: every key from it on.</param>
internal readonly record struct KeyInterval(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd)
{
    public bool IsSingle => RangeEnd.IsEmpty;

    private bool IsOpen => RangeEnd.Length == 1 && RangeEnd.Span[0] == 0;

    public bool Overlaps(in KeyInterval other) => IsBefore(other) && other.IsBefore(this);

    /// <summary>Whether this one begins before the other ends.</summary>
    private bool IsBefore(in KeyInterval other)
    {
        if (other.IsSingle)
            return Key.Span.SequenceCompareTo(other.Key.Span) <= 0;
        return other.IsOpen || Key.Span.SequenceCompareTo(other.RangeEnd.Span) < 0;
    }
}
