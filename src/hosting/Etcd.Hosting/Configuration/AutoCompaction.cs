using Etcd.Foundation;

namespace Etcd.Hosting.Configuration;

/// <summary>The two meanings of <c>--auto-compaction-retention</c>.</summary>
/// <param name="Period">Keep this much history; zero in the other mode.</param>
/// <param name="Revisions">Keep this many revisions; zero in the other mode.</param>
internal readonly record struct AutoCompaction(TimeSpan Period, long Revisions)
{
    public static bool TryParse(string mode, string retention, out AutoCompaction result)
    {
        result = default;
        bool isNumber = long.TryParse(retention, out long number);
        if (isNumber && number < 0)
            return false;
        TimeSpan period = TimeSpan.Zero;
        if (!isNumber && (!GoDuration.TryParse(retention, out period) || period < TimeSpan.Zero))
            return false;
        // Compat: in mode revision, Go's etcd takes the nanoseconds of a duration for a number of revisions.
        result = mode == "revision"
            ? new AutoCompaction(TimeSpan.Zero, isNumber ? number : period.Ticks * TimeSpan.NanosecondsPerTick)
            : new AutoCompaction(isNumber ? TimeSpan.FromHours(number) : period, 0);
        return true;
    }
}
