using Etcd.Foundation.Diagnostics;

namespace Etcd.Server.Choosing;

/// <summary>Finds whether this member runs into its CPU limit. Thread-safe.</summary>
/// <remarks>Such a process pauses at any point, so its own figures for the disk and the links are too long. Only the kernel's counters
/// show the cause. They are read on demand, which costs a quiet member no wake-up.</remarks>
internal sealed class Throttling(Func<CpuLimit?> readLimit, TimeProvider clock)
{
    private const int FewestPeriods = 5;

    /// <summary>Load comes in bursts, and the slow syncs of the last burst must be forgotten before their cause is.</summary>
    private static readonly TimeSpan s_memory = RecentTimes.Life + TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private CpuLimit? _compared;
    private long? _throttledAt;

    /// <returns>The limit, or null without one; and whether the member has recently reached it in half of all periods.</returns>
    public (long? Millicores, bool IsThrottled) Measure()
    {
        lock (_lock)
        {
            CpuLimit? limit = readLimit();
            if (limit is null || limit.Millicores != _compared?.Millicores)
            {
                (_compared, _throttledAt) = (limit, null);
            }
            else if (limit.Periods - _compared.Periods is >= FewestPeriods and var periods)
            {
                if (2 * (limit.ThrottledPeriods - _compared.ThrottledPeriods) >= periods)
                    _throttledAt = clock.GetTimestamp();
                _compared = limit;
            }
            return (limit?.Millicores, _throttledAt is { } at && clock.GetElapsedTime(at) < s_memory);
        }
    }
}
