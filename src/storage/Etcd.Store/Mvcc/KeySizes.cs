namespace Etcd.Store.Mvcc;

/// <summary>What some keys take (docs/operate/sharing.md). Bytes are those of the encoded records, before encryption.</summary>
/// <param name="Keys">The number of keys that exist.</param>
/// <param name="LiveBytes">The bytes of their present records.</param>
/// <param name="HistoryBytes">The bytes of older records and of deletions, until a compaction removes them.</param>
/// <param name="MemoryBytes">An estimate of the memory that the index and the leases need for all of these.</param>
public readonly record struct KeySizes(long Keys, long LiveBytes, long HistoryBytes, long MemoryBytes)
{
    public long Bytes => LiveBytes + HistoryBytes;

    public static KeySizes operator +(in KeySizes left, in KeySizes right) => new(
        left.Keys + right.Keys, left.LiveBytes + right.LiveBytes, left.HistoryBytes + right.HistoryBytes,
        left.MemoryBytes + right.MemoryBytes);

    public static KeySizes operator -(in KeySizes left, in KeySizes right) => new(
        left.Keys - right.Keys, left.LiveBytes - right.LiveBytes, left.HistoryBytes - right.HistoryBytes,
        left.MemoryBytes - right.MemoryBytes);
}
