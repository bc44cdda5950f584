using Etcd.Foundation.Logging;

namespace Etcd.Server.Workers;

/// <summary>What the member does regularly. A job never overlaps with itself; one that fails is logged and runs again at the next
/// interval, unless an invariant has failed.</summary>
/// <remarks>Everything with the same interval shares a timer: each timer that fires wakes a thread, which is most of what a member without
/// clients costs. A job that hangs is skipped until it returns, and the other jobs of its timer go on.</remarks>
internal sealed class Timers(MemberEnd end, TimeProvider clock, Logger log) : IDisposable
{
    private readonly List<Job> _jobs = [];
    private readonly List<ITimer> _timers = [];

    /// <summary>Plans a job. Before <see cref="Start"/>.</summary>
    /// <param name="name">For the log.</param>
    public void Every(TimeSpan interval, string name, Action work) => Every(interval, name, () =>
    {
        work();
        return Task.CompletedTask;
    });

    /// <summary>Plans a job that counts as running until its task ends.</summary>
    /// <inheritdoc cref="Every(TimeSpan, string, Action)"/>
    /// <returns>Runs the job at once, unless it is running.</returns>
    public Action Every(TimeSpan interval, string name, Func<Task> work)
    {
        var job = new Job(interval, name, work, end, log);
        _jobs.Add(job);
        return job.Run;
    }

    public void Start()
    {
        foreach (IGrouping<TimeSpan, Job> shared in _jobs.GroupBy(static job => job.Interval))
            _timers.Add(clock.CreateTimer(static jobs => RunAll((Job[])jobs!), shared.ToArray(), shared.Key, shared.Key));
    }

    public void Dispose()
    {
        foreach (ITimer timer in _timers)
            timer.Dispose();
    }

    private static void RunAll(Job[] jobs)
    {
        foreach (Job job in jobs)
            job.Run();
    }

    private sealed class Job(TimeSpan interval, string name, Func<Task> work, MemberEnd end, Logger log)
    {
        private int _isRunning;

        public TimeSpan Interval => interval;

        public void Run()
        {
            if (Interlocked.Exchange(ref _isRunning, 1) == 0)
                RunAsync().ReportFailure(name, end, log);
        }

        private async Task RunAsync()
        {
            try
            {
                await work();
            }
            finally
            {
                Volatile.Write(ref _isRunning, 0);
            }
        }
    }
}
