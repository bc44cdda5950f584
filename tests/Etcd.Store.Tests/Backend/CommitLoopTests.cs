using Etcd.Foundation.Threading;
using Etcd.Store.Backend;

namespace Etcd.Store.Tests.Backend;

public sealed class CommitLoopTests
{
    /// <summary>Each timer that fires costs an idle member processor time.</summary>
    [Fact]
    public void Timer_NothingToCommit_RestsUntilTheNextWrite()
    {
        using var timer = new ManualTimer();
        using var loop = new CommitLoop(
            static () => { }, static () => false, static _ => { }, ThreadExecutor.Instance, TimeSpan.FromMilliseconds(100), timer);

        timer.Fire();
        Assert.Equal(Timeout.InfiniteTimeSpan, timer.Due);

        loop.CommitInTime();
        Assert.Equal(TimeSpan.FromMilliseconds(100), timer.Due);
    }

    private sealed class ManualTimer : TimeProvider, ITimer
    {
        private Action? _callback;
        private TimeSpan _period;

        public TimeSpan Due { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            (_callback, Due, _period) = (() => callback(state), dueTime, period);
            return this;
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            (Due, _period) = (dueTime, period);
            return true;
        }

        public void Fire()
        {
            Due = _period;
            _callback?.Invoke();
        }

        public void Dispose() => _callback = null;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
