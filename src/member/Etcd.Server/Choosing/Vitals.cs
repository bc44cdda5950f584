using Etcd.Server.Workers;

namespace Etcd.Server.Choosing;

/// <summary>How quick this member's disk and CPU are, as raft's loop finds them. That loop writes, and any thread reads.</summary>
/// <remarks>Nothing is probed: the figures come from the writes and ticks that happen anyway.</remarks>
/// <param name="databaseCommit">For how long the database's present commit has run.</param>
internal sealed class Vitals(MemberOptions options, StallWatch stalls, Func<TimeSpan> databaseCommit, TimeProvider clock)
{
    /// <summary>The number of slow syncs in a row that makes a disk count as slow.</summary>
    private const int SlowInARow = 3;

    /// <summary>Shorter than <see cref="LeaderChoice"/> waits, so that one bad moment never moves the leader.</summary>
    private static readonly TimeSpan s_cpuWindow = TimeSpan.FromSeconds(1.4);

    private static readonly TimeSpan s_lateTicksKept = TimeSpan.FromSeconds(10), s_leastLateness = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly Queue<long> _openAppends = new();
    private readonly Queue<(long At, TimeSpan Lateness)> _lateTicks = new();
    private readonly RecentTimes _saves = new(clock), _commits = new(clock);
    private readonly Throttling _throttling = new(options.ReadCpuLimit, clock);
    private long? _lastTick;
    private (ulong Index, long Began) _timedEntry;

    /// <summary>How long an entry waits for the disk. A state machine that is stuck counts too, for that is how the
    /// database's disk shows.</summary>
    public TimeSpan Disk
    {
        get
        {
            lock (_lock)
                return Longer(Longer(OldestAppend, _saves.FindReachedBy(SlowInARow, ofLast: SlowInARow)), LongStall);
        }
    }

    /// <summary>As <see cref="Disk"/>, with more evidence, for health checks.</summary>
    public TimeSpan LastingDisk
    {
        get
        {
            lock (_lock)
                return Longer(_saves.FindReachedBy(times: 8, ofLast: RecentTimes.Capacity), LongStall);
        }
    }

    /// <summary>How long the last entry has waited for the disk.</summary>
    public TimeSpan LastSave
    {
        get
        {
            lock (_lock)
                return _saves.FindReachedBy(times: 1, ofLast: 1);
        }
    }

    /// <summary>How long a message waits for this process to run. On average that is half of a pause, and a single pause is
    /// ignored.</summary>
    public TimeSpan Cpu => FindLateness(s_cpuWindow, times: 2) / 2;

    /// <summary>The pause that this process has suffered about once a second of late, for health checks.</summary>
    /// <remarks>Eight in ten seconds are enough, because the window often holds only nine of such pauses.</remarks>
    public TimeSpan LastingPause => FindLateness(s_lateTicksKept, times: 8);

    /// <summary>How long this member's entries have waited for a quorum while it was the leader.</summary>
    public TimeSpan Commit
    {
        get
        {
            lock (_lock)
                return _commits.FindReachedBy(SlowInARow, ofLast: SlowInARow);
        }
    }

    private TimeSpan OldestAppend => _openAppends.TryPeek(out long began) ? clock.GetElapsedTime(began) : TimeSpan.Zero;

    /// <summary>A commit is given longer, because a large one takes seconds on a good disk.</summary>
    private TimeSpan LongStall => Longer(
        stalls.Longest is var stall && stall > 2 * options.ElectionTimeout ? stall : TimeSpan.Zero,
        databaseCommit() is var commit && commit > options.RequestTimeout ? commit : TimeSpan.Zero);

    /// <summary>Reads the CPU limit, and finds whether it explains this member's delays. It never explains a disk that hangs.</summary>
    public (long? Millicores, bool IsThrottled) MeasureCpuLimit()
    {
        (long? millicores, bool isThrottled) = _throttling.Measure();
        return (millicores, isThrottled && Disk <= 2 * options.ElectionTimeout);
    }

    public void Saving()
    {
        lock (_lock)
            _openAppends.Enqueue(clock.GetTimestamp());
    }

    /// <param name="wasSynced">The append had entries.</param>
    public void Saved(bool wasSynced)
    {
        lock (_lock)
        {
            // Appends that have waited for the same sync count once.
            if (_openAppends.Dequeue() is var began && wasSynced && began >= _saves.LastEnd)
                _saves.Add(began);
        }
    }

    /// <summary>Times one of the leader's entries at a time.</summary>
    public void FollowCommits(ulong lastIndex, ulong commitIndex)
    {
        if (_timedEntry.Index != 0 && _timedEntry.Index <= commitIndex)
        {
            lock (_lock)
                _commits.Add(_timedEntry.Began);
            _timedEntry = default;
        }
        if (_timedEntry.Index == 0 && lastIndex > commitIndex)
            _timedEntry = (lastIndex, clock.GetTimestamp());
    }

    public void Tick()
    {
        long now = clock.GetTimestamp();
        TimeSpan lateness = clock.GetElapsedTime(_lastTick ?? now, now) - options.HeartbeatInterval;
        _lastTick = now;
        if (lateness < s_leastLateness)
            return;
        lock (_lock)
        {
            _lateTicks.Enqueue((now, lateness));
            while (clock.GetElapsedTime(_lateTicks.Peek().At, now) > s_lateTicksKept)
                _lateTicks.Dequeue();
        }
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;

    /// <summary>Finds the lateness that so many ticks have reached within that time.</summary>
    private TimeSpan FindLateness(TimeSpan window, int times)
    {
        lock (_lock)
        {
            return _lateTicks.Count < times ? TimeSpan.Zero : _lateTicks.Where(tick => clock.GetElapsedTime(tick.At) <= window)
                .Select(static tick => tick.Lateness).OrderDescending().ElementAtOrDefault(times - 1);
        }
    }
}
