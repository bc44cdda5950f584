using Etcd.Archive.Format;

namespace Etcd.Archive.Reading;

/// <summary>A binary search in the headers of a timeline's segments.</summary>
internal static class SegmentSearch
{
    /// <returns>The first segment for which the condition holds, and the one before it; null where there is none.</returns>
    public static async Task<(SegmentHeader? Before, SegmentHeader? Reached)> RunAsync(
        Func<long, Task<SegmentHeader>> readHeader, long low, SegmentHeader last, Func<SegmentHeader, bool> isReached)
    {
        if (!isReached(last))
            return (last, null);
        (SegmentHeader? before, SegmentHeader reached) = (null, last);
        ArchiveException? damage = null;
        for (long high = last.Sequence; low < high;)
        {
            long middle = low + ((high - low) / 2);
            try
            {
                SegmentHeader header = await readHeader(middle);
                if (isReached(header))
                    (reached, high, damage) = (header, middle, null);
                else
                    (before, low) = (header, middle + 1);
            }
            catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
            {
                // No replay passes this segment, so only an earlier moment can be restored.
                (high, damage) = (middle, failure);
            }
        }
        return damage is null ? (before, reached) : throw damage;
    }
}
