using Etcd.Foundation.FailPoints;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Counts the keys of a range at a past revision, for which the index has no sums. Thread-safe.</summary>
/// <remarks>Each page of a list says how many keys are left, and visiting them all each time takes the square of their number. A count at
/// a past revision never changes, so a page takes that of the page before, less the keys between the two.</remarks>
internal sealed class PastCounts
{
    private const int Lists = 64, MostKeyBytes = 1024;
    private static int LeastKeys => Limit.Of(1000, least: 2);

    // A race for a slot costs one full count.
    private readonly Known?[] _known = new Known?[Lists];
    private uint _lastSlot;
    private long _visitedKeys;

    public long VisitedKeys => Interlocked.Read(ref _visitedKeys);

    public long Count(in IndexView index, in KeyRange range, long revision)
    {
        (Known? before, int slot) = FindPageBefore(range, revision);
        long count = before is null
            ? Visit(index, index.Scan(range.Key, range.End, range.HasEnd), revision)
            : before.Count - Visit(index, index.Scan(before.Key, range.Key, hasEnd: true), revision);
        if (count >= LeastKeys && range.Key.Length + range.End.Length <= MostKeyBytes)
        {
            slot = before is null ? (int)(Interlocked.Increment(ref _lastSlot) % Lists) : slot;
            Volatile.Write(ref _known[slot], new Known(revision, range.Key.ToArray(), range.End.ToArray(), count));
        }
        return count;
    }

    private (Known? Nearest, int Slot) FindPageBefore(in KeyRange range, long revision)
    {
        (Known? Nearest, int Slot) found = default;
        if (range.HasEnd && range.Key.SequenceCompareTo(range.End) >= 0)
            return found;
        for (int slot = 0; slot < Lists; slot++)
        {
            if (Volatile.Read(ref _known[slot]) is { } known && known.Revision == revision && range.End.SequenceEqual(known.End)
                && range.Key.SequenceCompareTo(known.Key) >= 0
                && (found.Nearest is null || known.Key.AsSpan().SequenceCompareTo(found.Nearest.Key) > 0))
                found = (known, slot);
        }
        return found;
    }

    private long Visit(in IndexView index, IndexCursor cursor, long revision)
    {
        long count = 0;
        while (cursor.MoveNext())
        {
            if (index.TryResolve(cursor.Entry, revision, out _))
                count++;
        }
        Interlocked.Add(ref _visitedKeys, count);
        return count;
    }

    /// <param name="End">Empty for a range without an end.</param>
    private sealed record Known(long Revision, byte[] Key, byte[] End, long Count);
}
