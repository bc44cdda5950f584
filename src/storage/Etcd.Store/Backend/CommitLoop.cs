using Etcd.Foundation.Threading;

namespace Etcd.Store.Backend;

/// <summary>Commits when an interval since the first write is over, when the batch is full, or when somebody asks for it. Without writes
/// no timer runs.</summary>
internal sealed class CommitLoop : IDisposable
{
    private readonly IOwnerLoop _loop;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();

    // The interval for which the timer is set.
    private long _setTicks = long.MaxValue;

    /// <param name="commit">Commits what is pending.</param>
    /// <param name="findInterval">How long the pending writes may wait; null if none is pending.</param>
    /// <param name="failed">Told what a commit has thrown; none runs after that.</param>
    /// <param name="executor">Runs the commits.</param>
    /// <param name="time">Counts the interval.</param>
    public CommitLoop(Action commit, Func<TimeSpan?> findInterval, Action<Exception> failed, IExecutor executor, TimeProvider time)
    {
        _loop = executor.NewLoop("backend-commit", failed);
        _timer = time.CreateTimer(_ => WakeIfPending(findInterval), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _loop.Start(() => Commit(commit, findInterval));
    }

    /// <summary>Commits after the interval, unless the timer already runs for one that is no longer.</summary>
    public void CommitWithin(TimeSpan interval)
    {
        if (Volatile.Read(ref _setTicks) <= interval.Ticks)
            return;
        lock (_lock)
        {
            if (_setTicks <= interval.Ticks)
                return;
            _setTicks = interval.Ticks;
            _timer.Change(interval, Timeout.InfiniteTimeSpan);
        }
    }

    public void CommitSoon() => _loop.Wake();

    private void Commit(Action commit, Func<TimeSpan?> findInterval)
    {
        commit();
        // The disk had no room, or more was written meanwhile.
        if (findInterval() is { } interval)
            CommitWithin(interval);
    }

    private void WakeIfPending(Func<TimeSpan?> findInterval)
    {
        lock (_lock)
            _setTicks = long.MaxValue; // First: a write that comes now sets the timer again.
        if (findInterval() is not null)
            _loop.Wake();
    }

    public void Dispose()
    {
        _timer.Dispose();
        _loop.Dispose();
    }
}
