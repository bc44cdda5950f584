using System.Globalization;
using System.Text;

namespace Etcd.Archive.Format;

/// <summary>Makes the header of a timeline's next segment.</summary>
public static class SegmentChain
{
    /// <summary>Members' clocks may differ by this much. A larger step back begins a new run.</summary>
    private static readonly TimeSpan s_skew = TimeSpan.FromSeconds(2);

    /// <summary>More than lies between two segments of a cluster that runs.</summary>
    private static readonly TimeSpan s_mostAgeing = TimeSpan.FromMinutes(1);

    /// <summary>The first segment has no entries: those up to its mark are in the base that follows.</summary>
    public static SegmentHeader Begin(int timeline, ulong clusterId, ulong writerId, Mark mark, string fingerprint)
    {
        string origin = string.Create(CultureInfo.InvariantCulture, $"{clusterId} {writerId} {mark.Time.UtcTicks} {fingerprint}");
        return new SegmentHeader
        {
            Timeline = new TimelineName(timeline, ArchiveObject.HashOf(Encoding.ASCII.GetBytes(origin))[..16], clusterId),
            Sequence = 1,
            Previous = "",
            FirstIndex = mark.Index + 1,
            LastIndex = mark.Index,
            Fingerprint = fingerprint,
            Mark = mark with { Since = mark.Time },
            ChainStart = 1,
            RunStart = 1,
            AgeMilliseconds = 0,
            TotalBytes = 0,
            WriterId = writerId,
        };
    }

    /// <summary>A segment without entries that gives up those between the head and the mark.</summary>
    /// <param name="sequence">After the head's, and after unreadable segments that follow it.</param>
    public static SegmentHeader AfterGap(Hashed<SegmentHeader> head, long sequence, ulong writerId, Mark mark, string fingerprint) =>
        head.Header with
        {
            Sequence = sequence,
            Previous = sequence == head.Header.Sequence + 1 ? head.Hash : "",
            FirstIndex = mark.Index + 1,
            LastIndex = mark.Index,
            Fingerprint = fingerprint,
            Mark = mark with { Since = mark.Time },
            ChainStart = sequence,
            RunStart = sequence,
            WriterId = writerId,
        };

    /// <param name="mark">At <paramref name="lastIndex"/>; null if the segment is full before the next mark.</param>
    public static SegmentHeader Continue(
        Hashed<SegmentHeader> head, ulong writerId, ulong lastIndex, string fingerprint, int bytes, Mark? mark)
    {
        SegmentHeader last = head.Header;
        SegmentHeader next = last with
        {
            Sequence = last.Sequence + 1,
            Previous = head.Hash,
            FirstIndex = last.LastIndex + 1,
            LastIndex = lastIndex,
            Fingerprint = fingerprint,
            TotalBytes = last.TotalBytes + bytes,
            WriterId = writerId,
        };
        if (mark is null)
            return next;
        DateTimeOffset before = last.Mark.Time;
        if (mark.Time < before - s_skew)
            return next with { Mark = mark with { Since = mark.Time }, RunStart = next.Sequence };
        DateTimeOffset time = mark.Time > before ? mark.Time : before;
        DateTimeOffset since = mark.Since < before || mark.Since > time ? before : mark.Since;
        long ageing = (long)Math.Min((time - before).TotalMilliseconds, s_mostAgeing.TotalMilliseconds);
        return next with { Mark = mark with { Time = time, Since = since }, AgeMilliseconds = last.AgeMilliseconds + ageing };
    }
}
