namespace Etcd.Foundation.Threading;

/// <summary>Who runs a member's work. One of the seams, like disk, network and clock: threads in production, turns that one seeded
/// scheduler gives in the simulator.</summary>
public interface IExecutor
{
    /// <summary>Whether work runs while other work runs. False in the simulator: then nothing may wait for a thread, and tasks resume
    /// their waiters through the synchronization context that was current when they began to wait.</summary>
    bool HasThreads { get; }

    /// <summary>A loop that owns some state; see <see cref="OwnerThread"/>.</summary>
    IOwnerLoop NewLoop(string name, Action<Exception> failed);

    /// <summary>Runs something short soon, in no particular order.</summary>
    void Post(IThreadPoolWorkItem work);

    /// <summary>As <see cref="Post"/>, or on this thread once its present work has returned; see <see cref="Carrier"/>.</summary>
    void PostOrCarry(IThreadPoolWorkItem work) => Post(work);

    /// <summary>Begins something long in the background. What it throws is its own to handle.</summary>
    IBackgroundJob Start(Action work);

    /// <summary>Runs something that computes or waits for long on a thread of its own: the pool's few threads carry the messages of busy
    /// peers.</summary>
    Task<T> RunBlockingAsync<T>(Func<T> work)
    {
        if (HasThreads)
            return Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var task = new Task<T>(work);
        task.RunSynchronously(TaskScheduler.Default);
        return task;
    }

    /// <inheritdoc cref="RunBlockingAsync{T}"/>
    Task RunBlockingAsync(Action work) => RunBlockingAsync(() =>
    {
        work();
        return true;
    });

    /// <summary>Calls <paramref name="tick"/> at every interval until the result is disposed. No other work can delay it.</summary>
    /// <param name="tick">Brief, and does not throw.</param>
    IDisposable StartTicker(string name, TimeSpan interval, TimeProvider clock, Action tick) =>
        clock.CreateTimer(_ => tick(), state: null, interval, interval);
}

/// <summary>Runs its step whenever it is woken, until it is stopped.</summary>
public interface IOwnerLoop : IDisposable
{
    /// <param name="step">Does all the work that waits and returns.</param>
    void Start(Action step);

    /// <summary>Asks for (another) step. Callable from anywhere; cheap if it is awake.</summary>
    void Wake();

    /// <summary>As <see cref="Wake"/>, but this thread may run the step once its present work has returned; see <see cref="Carrier"/>.
    /// The caller must not wait for that step.</summary>
    /// <param name="isBrief">The step never waits for a disk.</param>
    void WakeOrCarry(bool isBrief) => Wake();

    /// <summary>Runs a last step for what still waits, and returns when the loop has ended.</summary>
    void Stop();
}

/// <summary>Work that was begun with <see cref="IExecutor.Start"/>.</summary>
public interface IBackgroundJob
{
    bool IsFinished { get; }

    /// <summary>Returns when it has ended.</summary>
    void Finish();
}
