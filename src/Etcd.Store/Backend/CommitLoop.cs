using Etcd.Foundation.Threading;

namespace Etcd.Store.Backend;

/// <summary>Commits when the interval since the first write is over, when the batch is full, or when somebody asks for it. Without writes
/// no timer runs.</summary>
internal sealed class CommitLoop : IDisposable
{
    private readonly IOwnerLoop _loop;
    private readonly ITimer _timer;
    private readonly TimeSpan _interval;
    private int _isTimerSet;

    /// <param name="commit">Commits what is pending.</param>
    /// <param name="isNeeded">Whether something is pending.</param>
    /// <param name="failed">Told what a commit has thrown; none runs after that.</param>
    /// <param name="executor">Runs the commits.</param>
    /// <param name="interval">Longest time that a write stays uncommitted.</param>
    /// <param name="time">Counts the interval.</param>
    public CommitLoop(
        Action commit, Func<bool> isNeeded, Action<Exception> failed, IExecutor executor, TimeSpan interval, TimeProvider time)
    {
        _loop = executor.NewLoop("backend-commit", failed);
        _interval = interval;
        _timer = time.CreateTimer(_ => WakeIf(isNeeded), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _loop.Start(() => Commit(commit, isNeeded));
        CommitInTime();
    }

    /// <summary>Something is pending: commits it when the interval is over, if nothing does before.</summary>
    public void CommitInTime()
    {
        if (Volatile.Read(ref _isTimerSet) == 0 && Interlocked.Exchange(ref _isTimerSet, 1) == 0)
            _timer.Change(_interval, Timeout.InfiniteTimeSpan);
    }

    public void CommitSoon() => _loop.Wake();

    private void Commit(Action commit, Func<bool> isNeeded)
    {
        commit();
        // The disk had no room, or more was written meanwhile.
        if (isNeeded())
            CommitInTime();
    }

    private void WakeIf(Func<bool> isNeeded)
    {
        Volatile.Write(ref _isTimerSet, 0); // First: a write that comes now sets it again.
        if (isNeeded())
            _loop.Wake();
    }

    public void Dispose()
    {
        _timer.Dispose();
        _loop.Dispose();
    }
}
