using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Clock;

/// <summary>A process's clock: its monotonic time may run slow, and its time of day may be off.</summary>
internal sealed class SimClock(SimProcess process) : TimeProvider
{
    public static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>How far the time of day is off. May jump while the process runs.</summary>
    public TimeSpan Skew { get; set; }

    /// <summary>The ticks that its monotonic time counts in 100 true ones.</summary>
    public int Speed { get; init; } = 100;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public override long GetTimestamp()
    {
        process.Scheduler.RequireOwnThread();
        return process.Scheduler.Now.Ticks * Speed / 100;
    }

    public override DateTimeOffset GetUtcNow() => Start + process.Scheduler.Now + Skew;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SimTimer(process, Speed, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class SimTimer(SimProcess process, int speed, TimerCallback callback, object? state) : ITimer
    {
        private int _generation;
        private TimeSpan _period;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            process.Scheduler.RequireOwnThread();
            _generation++;
            _period = period;
            if (dueTime != Timeout.InfiniteTimeSpan)
                Plan(dueTime);
            return true;
        }

        public void Dispose() => _generation++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Plan(TimeSpan delay)
        {
            int generation = _generation;
            process.After(new TimeSpan(((delay.Ticks * 100) + speed - 1) / speed), "timer", () =>
            {
                if (generation != _generation)
                    return;
                if (_period > TimeSpan.Zero)
                    Plan(_period);
                callback(state);
            });
        }
    }
}
