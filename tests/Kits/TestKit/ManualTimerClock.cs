using Microsoft.Extensions.Time.Testing;

namespace Etcd.TestKit;

/// <summary>A clock for tests about a timer itself. It shows how the latest timer is set, and no timer fires unless told.</summary>
public sealed class ManualTimerClock : FakeTimeProvider
{
    private volatile Timer? _latest;

    /// <summary>Infinite while no timer is set.</summary>
    public TimeSpan Due => _latest?.Due ?? Timeout.InfiniteTimeSpan;

    /// <summary>Fires the latest timer without moving the time. Like a real timer, it can fire after it was disposed.</summary>
    public void Fire() => _latest?.Fire();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(() => callback(state));
        timer.Change(dueTime, period);
        return _latest = timer;
    }

    private sealed class Timer(Action callback) : ITimer
    {
        private TimeSpan _period;

        public TimeSpan Due { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            (Due, _period) = (dueTime, period);
            return true;
        }

        public void Fire()
        {
            Due = _period;
            callback();
        }

        public void Dispose() => Due = Timeout.InfiniteTimeSpan;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
