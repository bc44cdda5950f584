using System.Threading.Tasks.Sources;

namespace Etcd.Foundation.Threading;

/// <summary>Wakes one waiter. Any number of calls of <see cref="Set"/> before a wait count as one. Allocates nothing per wait.</summary>
public sealed class WakeSignal : IValueTaskSource, IThreadPoolWorkItem, IBatchEnd
{
    private const int Idle = 0, Signaled = 1, Waiting = 2;

    private ManualResetValueTaskSourceCore<bool> _core;
    private int _state;

    /// <summary>Thread-safe; never runs the waiter's code itself.</summary>
    public void Set()
    {
        if (Interlocked.Exchange(ref _state, Signaled) == Waiting)
            Carrier.PostOrCarry(this);
    }

    /// <summary>As <see cref="Set"/>, for a waiter that never blocks: it continues when this thread's
    /// <see cref="WorkBatch"/> ends.</summary>
    public void SetAtBatchEnd()
    {
        if (Interlocked.Exchange(ref _state, Signaled) == Waiting && !WorkBatch.TryPutOff(this))
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    /// <summary>Completes at the next <see cref="Set"/>, or at once if one came since the last wait. One waiter at a time.</summary>
    public ValueTask WaitAsync()
    {
        if (Interlocked.CompareExchange(ref _state, Idle, Signaled) == Signaled)
            return ValueTask.CompletedTask;
        _core.Reset();
        if (Interlocked.CompareExchange(ref _state, Waiting, Idle) == Idle)
            return new ValueTask(this, _core.Version);
        // Set came between the two looks.
        Interlocked.Exchange(ref _state, Idle);
        return ValueTask.CompletedTask;
    }

    void IThreadPoolWorkItem.Execute() => _core.SetResult(true);

    void IBatchEnd.OnBatchEnd() => _core.SetResult(true);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    void IValueTaskSource.GetResult(short token)
    {
        _core.GetResult(token);
        // A signal that came after the wake-up is covered too: the waiter looks for work only after this full fence.
        Interlocked.Exchange(ref _state, Idle);
    }
}
