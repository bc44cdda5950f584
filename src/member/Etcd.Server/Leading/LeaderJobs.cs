using Etcd.Foundation.Threading;
using Etcd.Server.Loop;
using Etcd.Server.Workers;

namespace Etcd.Server.Leading;

/// <summary>Jobs that run only while this member leads (docs/adr/0041-applied-feed-and-leader-jobs.md). Thread-safe.</summary>
/// <remarks>A term begins for them when everything that was decided before it is applied here.</remarks>
internal sealed class LeaderJobs
{
    private readonly Timers _timers;
    private readonly IExecutor _executor;
    private readonly CancellationToken _stopping;
    private readonly List<Action> _atTakeover = [];
    private volatile Current? _current;

    public LeaderJobs(RaftView view, Timers timers, IExecutor executor, CancellationToken stopping)
    {
        (_timers, _executor, _stopping) = (timers, executor, stopping);
        view.TookOver += Begin;
        view.LeaderChanged += (_, _) => End();
    }

    /// <summary>Schedules a job, before the timers start. The interval runs on across terms, so frequent elections do not put off a
    /// rare job for ever.</summary>
    /// <param name="alsoAtTakeover">Does not wait for the interval when a term begins.</param>
    public void Every(TimeSpan interval, string name, Func<LeaderTerm, Task> step, bool alsoAtTakeover = false)
    {
        Action run = _timers.Every(interval, name, () => _current is { } current ? step(current.Term) : Task.CompletedTask);
        if (alsoAtTakeover)
            _atTakeover.Add(run);
    }

    // Begin and End run on the member loop, which no job may hold up.
    private void Begin(ulong number)
    {
        if (_current?.Term.Number == number)
            return;
        End();
        var source = CancellationTokenSource.CreateLinkedTokenSource(_stopping);
        _current = new Current(new LeaderTerm(number, source.Token), source);
        foreach (Action run in _atTakeover)
            _executor.Post(new WorkItem(run));
    }

    private void End()
    {
        if (_current is not { } ended)
            return;
        _current = null;
        _executor.Post(new WorkItem(() =>
        {
            ended.Source.Cancel();
            ended.Source.Dispose();
        }));
    }

    private sealed record Current(LeaderTerm Term, CancellationTokenSource Source);
}
