namespace Etcd.Foundation.Threading;

/// <summary>Every loop and job on a thread of its own, everything else on the thread pool.</summary>
public sealed class ThreadExecutor : IExecutor
{
    public static ThreadExecutor Instance { get; } = new();

    public bool HasThreads => true;

    public IOwnerLoop NewLoop(string name, Action<Exception> failed) => new OwnerThread(name, failed);

    public void Post(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    public void PostOrCarry(IThreadPoolWorkItem work) => Carrier.PostOrCarry(work);

    // A job waits for the disk, and the pool has as few threads as the machine has cores.
    public IBackgroundJob Start(Action work) => new Job(Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));

    // Only a clock's own timers follow a clock that a test moves.
    public IDisposable StartTicker(string name, TimeSpan interval, TimeProvider clock, Action tick) =>
        clock == TimeProvider.System ? new Ticker(name, interval, tick) : clock.CreateTimer(_ => tick(), state: null, interval, interval);

    private sealed class Job(Task task) : IBackgroundJob
    {
        public bool IsFinished => task.IsCompleted;

        public void Finish()
        {
            ThreadRules.AssertMayJoin("a job is awaited");
            task.Wait();
        }
    }
}
