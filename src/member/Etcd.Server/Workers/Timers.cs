using Etcd.Foundation.Threading;

namespace Etcd.Server.Workers;

/// <summary>What the member does regularly. A job never overlaps with itself, and <see cref="Jobs"/> handles its failures.</summary>
/// <remarks>Everything with the same interval shares a timer. A job that hangs is skipped until it returns, and the other jobs of its timer
/// go on.</remarks>
/// <param name="tickInterval">The time between two calls of <see cref="Tick"/>.</param>
internal sealed class Timers(Jobs policy, TimeSpan tickInterval, TimeProvider clock)
{
    private static readonly TimeSpan s_frequent = TimeSpan.FromMilliseconds(100);

    private readonly List<Job> _jobs = [];
    private readonly List<Job> _tickJobs = [];

    /// <summary>Plans a job. Before <see cref="Start"/>.</summary>
    /// <param name="name">For the log.</param>
    public void Every(TimeSpan interval, string name, Action work) => Every(interval, name, AsTask(work));

    /// <summary>Plans a job that counts as running until its task ends.</summary>
    /// <inheritdoc cref="Every(TimeSpan, string, Action)"/>
    /// <returns>Runs the job at once, unless it is running.</returns>
    public Action Every(TimeSpan interval, string name, Func<Task> work)
    {
        var job = new Job(interval, name, work, policy);
        _jobs.Add(job);
        return job.Run;
    }

    /// <summary>Plans a job that only reads some fields and wakes a loop, at least ten times a second. It must never block, because it
    /// runs on the thread of raft's tick unless the ticks are too far apart.</summary>
    /// <inheritdoc cref="Every(TimeSpan, string, Action)"/>
    public void Frequently(string name, Action work) =>
        (tickInterval <= s_frequent ? _tickJobs : _jobs).Add(new Job(s_frequent, name, AsTask(work), policy));

    /// <summary>Runs the jobs of <see cref="Frequently"/>.</summary>
    public void Tick() => RunAll(_tickJobs);

    /// <summary>Starts the timers. When the owner stops, it waits until no job runs, and none will.</summary>
    public void Start(Lifetime owner)
    {
        foreach (Job job in _jobs.Concat(_tickJobs))
            owner.AwaitOnStop(() => new ValueTask(job.StopAsync()), job.Name);
        foreach (IGrouping<TimeSpan, Job> shared in _jobs.GroupBy(static job => job.Interval))
            owner.Own(clock.CreateAlignedTimer(static jobs => RunAll((List<Job>)jobs!), shared.ToList(), shared.Key));
    }

    private static Func<Task> AsTask(Action work) => () =>
    {
        work();
        return Task.CompletedTask;
    };

    private static void RunAll(List<Job> jobs)
    {
        foreach (Job job in jobs)
            job.Run();
    }

    private sealed class Job(TimeSpan interval, string name, Func<Task> work, Jobs policy)
    {
        private readonly Lock _lock = new();
        private bool _isRunning;
        private TaskCompletionSource? _stopped;

        public TimeSpan Interval => interval;

        public string Name => name;

        public void Run()
        {
            lock (_lock)
            {
                if (_isRunning || _stopped is not null)
                    return;
                _isRunning = true;
            }
            _ = RunAsync();
        }

        public Task StopAsync()
        {
            lock (_lock)
            {
                _stopped ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                return _isRunning ? _stopped.Task : Task.CompletedTask;
            }
        }

        private async Task RunAsync()
        {
            await policy.AttemptAsync(name, work);
            lock (_lock)
            {
                _isRunning = false;
                _stopped?.TrySetResult();
            }
        }
    }
}
