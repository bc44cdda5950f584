namespace Etcd.Foundation.Threading;

/// <summary>Timers for regular work that fire together with the other such timers of the process.</summary>
/// <remarks>A timer that fires alone wakes three threads, which costs more than the work of most jobs. An interval of whole seconds
/// therefore ends on a full second of the process, and the same goes for halves and quarters. Other intervals are left as they are.</remarks>
public static class AlignedTimers
{
    private static readonly long[] s_gridMilliseconds = [1000, 500, 250];

    // The framework's timers count in these ticks. Each process has its own origin, so the members on one machine do not wake together.
    private static readonly long s_origin = Environment.TickCount64;

    /// <summary>Waits for about one interval, between two steps of a regular job.</summary>
    public static Task DelayAligned(this TimeProvider clock, TimeSpan interval, CancellationToken cancellationToken) =>
        Task.Delay(FindDelay(clock, interval), clock, cancellationToken);

    /// <summary>Calls back after about one interval, and then after each further one.</summary>
    public static ITimer CreateAlignedTimer(this TimeProvider clock, TimerCallback callback, object? state, TimeSpan interval) =>
        clock.CreateTimer(callback, state, FindDelay(clock, interval), interval);

    /// <summary>Finds the time until the point of the grid that is nearest to the end of the interval.</summary>
    internal static TimeSpan FindDelay(TimeSpan interval, long elapsedMilliseconds)
    {
        foreach (long grid in s_gridMilliseconds)
        {
            if (interval <= TimeSpan.Zero || interval.Ticks % (grid * TimeSpan.TicksPerMillisecond) != 0)
                continue;
            long late = ((elapsedMilliseconds + (grid / 2)) % grid) - (grid / 2);
            return interval - TimeSpan.FromMilliseconds(late);
        }
        return interval;
    }

    // A simulated clock wakes no threads, and must not depend on the real time.
    private static TimeSpan FindDelay(TimeProvider clock, TimeSpan interval) =>
        clock == TimeProvider.System ? FindDelay(interval, Environment.TickCount64 - s_origin) : interval;
}
