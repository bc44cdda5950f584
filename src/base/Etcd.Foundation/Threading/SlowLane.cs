using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Etcd.Foundation.Threading;

/// <summary>For work that comes in floods, such as thousands of clients that leave at once. Code after <c>await lane</c> runs in the
/// thread pool, in order of arrival, and a request that comes later waits for one short turn, not for the whole flood. Thread-safe.</summary>
/// <remarks>The lane has at most one item in the pool's queue, which steps back while other items wait. So whatever a turn has started
/// is done before the next turn starts more. In a flood it works and rests in turns (<see cref="LaneRest"/>).</remarks>
public sealed class SlowLane : ICriticalNotifyCompletion, IThreadPoolWorkItem
{
    // The queue of a busy server is never empty. After this time the lane goes anyway, with several of those that wait.
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(2);
    private static readonly int s_mostPerLateTurn = 3 * Environment.ProcessorCount;

    // A lane that has been busy this long rests.
    private static readonly TimeSpan s_shift = TimeSpan.FromMilliseconds(1);

    // Lanes do not step back for each other.
    private static int s_lanesInQueue;

    private readonly Lock _lock = new();
    private readonly Queue<Action> _waiting = new();
    private bool _isPosted;
    private long _waitBegan;
    private long _shiftBegan;

    public bool IsCompleted => false;

    public SlowLane GetAwaiter() => this;

    public void GetResult()
    {
    }

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation)
    {
        lock (_lock)
        {
            _waiting.Enqueue(continuation);
            if (_isPosted)
                return;
            _isPosted = true;
        }
        BeginShift();
    }

    internal void BeginShift() => Post(_shiftBegan = Stopwatch.GetTimestamp());

    void IThreadPoolWorkItem.Execute()
    {
        bool isLate = Stopwatch.GetElapsedTime(_waitBegan) >= s_patience;
        if (Interlocked.Decrement(ref s_lanesInQueue) < ThreadPool.PendingWorkItemCount && !isLate)
        {
            Post(_waitBegan);
            return;
        }
        for (int left = isLate ? s_mostPerLateTurn : 1; left > 0; left--)
        {
            if (Take() is not { } next)
                return;
            next();
        }
        lock (_lock)
        {
            _isPosted = _waiting.Count > 0;
            if (!_isPosted)
                return;
        }
        if (isLate)
            BeginShift(); // Others have had the cores all the time.
        else if (LaneRest.IsOn || Stopwatch.GetElapsedTime(_shiftBegan) >= s_shift)
            LaneRest.Join(this);
        else
            Post(Stopwatch.GetTimestamp());
    }

    private Action? Take()
    {
        lock (_lock)
        {
            _isPosted = _waiting.TryDequeue(out Action? next);
            return next;
        }
    }

    private void Post(long waitBegan)
    {
        _waitBegan = waitBegan;
        Interlocked.Increment(ref s_lanesInQueue);
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }
}
