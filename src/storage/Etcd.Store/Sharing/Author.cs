using Etcd.Store.Mvcc;

namespace Etcd.Store.Sharing;

/// <summary>What one user can hold at most, going by the entries that this member has applied. No file records who wrote a key or who
/// was granted a lease, so this is only in memory. Thread-safe.</summary>
public sealed class Author
{
    private long _bytes, _memoryBytes, _leases;

    /// <summary>It has been seen to write into the narrower range of another user.</summary>
    internal bool IsGuest { get; set; }

    internal bool HasWritten => Volatile.Read(ref _bytes) > 0;

    public long Leases => Volatile.Read(ref _leases);

    internal void Add(in KeySizes written)
    {
        Interlocked.Add(ref _bytes, written.Bytes);
        Interlocked.Add(ref _memoryBytes, written.MemoryBytes);
    }

    internal void AddLeases(int count) => Interlocked.Add(ref _leases, count);

    /// <summary>Forgets what was written beyond what still exists.</summary>
    internal void LowerTo(Func<KeySizes> measure)
    {
        (long bytes, long memoryBytes) = (Volatile.Read(ref _bytes), Volatile.Read(ref _memoryBytes));
        KeySizes existing = measure();
        Add(new KeySizes(Keys: 0, Math.Min(existing.Bytes - bytes, 0), HistoryBytes: 0, Math.Min(existing.MemoryBytes - memoryBytes, 0)));
    }

    /// <summary>The part of these keys that can be this user's.</summary>
    internal KeySizes PartOf(in KeySizes all)
    {
        double part = Math.Clamp(Volatile.Read(ref _bytes) / Math.Max(all.Bytes, 1.0), 0, 1);
        return new KeySizes(
            (long)(all.Keys * part), (long)(all.LiveBytes * part), (long)(all.HistoryBytes * part),
            Math.Min(all.MemoryBytes, Math.Max(Volatile.Read(ref _memoryBytes), 0)));
    }
}
