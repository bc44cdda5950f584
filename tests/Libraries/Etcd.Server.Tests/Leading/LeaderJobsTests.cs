using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Leading;
using Etcd.Server.Loop;
using Etcd.Server.Workers;
using Etcd.TestKit;

namespace Etcd.Server.Tests.Leading;

public sealed class LeaderJobsTests : IDisposable, IExecutor
{
    private readonly ManualTimerClock _clock = new();
    private readonly RaftView _view = new(TimeProvider.System);
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<LeaderTerm> _steps = [], _eagerSteps = [];
    private readonly Timers _timers;

    public LeaderJobsTests()
    {
        _timers = new Timers(new Jobs(_clock, Logger.None), tickInterval: TimeSpan.FromMilliseconds(100), _clock);
        var jobs = new LeaderJobs(_view, _timers, this, _stopping.Token);
        jobs.Every(TimeSpan.FromSeconds(1), "plain", term => Note(_steps, term));
        jobs.Every(TimeSpan.FromSeconds(1), "eager", term => Note(_eagerSteps, term), alsoAtTakeover: true);
        _timers.Start(new Lifetime());
    }

    bool IExecutor.HasThreads => false;

    public void Dispose()
    {
        _stopping.Dispose();
    }

    [Fact]
    public void Job_RunsFromTheLeadersFirstEntryToTheEndOfItsTerm()
    {
        Become(RaftRole.Leader, term: 3);
        _view.LeaderEntryApplied(2);
        _clock.Fire();
        Assert.Empty(_steps);

        _view.LeaderEntryApplied(3);
        _clock.Fire();
        LeaderTerm first = Assert.Single(_steps);
        Assert.Equal((3UL, false), (first.Number, first.Cancellation.IsCancellationRequested));

        Become(RaftRole.Follower, term: 4);
        _view.LeaderEntryApplied(4);
        _clock.Fire();
        Assert.True(Assert.Single(_steps).Cancellation.IsCancellationRequested);

        Become(RaftRole.Leader, term: 5);
        _view.LeaderEntryApplied(5);
        _clock.Fire();
        Assert.Equal((5UL, false), (_steps[1].Number, _steps[1].Cancellation.IsCancellationRequested));
    }

    [Fact]
    public void Job_AtTakeover_RunsOnceForATermAndEndsWithTheMember()
    {
        Become(RaftRole.Leader, term: 3);
        _view.LeaderEntryApplied(3);
        _view.LeaderEntryApplied(3); // Raft also puts an empty entry in the place of a membership change that it rejects.
        Assert.Empty(_steps);
        Assert.False(Assert.Single(_eagerSteps).Cancellation.IsCancellationRequested);
        _stopping.Cancel();
        Assert.True(_eagerSteps[0].Cancellation.IsCancellationRequested);
    }

    void IExecutor.Post(IThreadPoolWorkItem work) => work.Execute();

    IOwnerLoop IExecutor.NewLoop(string name, Action<Exception> failed) => throw new NotSupportedException();

    IBackgroundJob IExecutor.Start(Action work) => throw new NotSupportedException();

    private static Task Note(List<LeaderTerm> steps, LeaderTerm term)
    {
        steps.Add(term);
        return Task.CompletedTask;
    }

    private void Become(RaftRole role, ulong term) => _view.Update(default(BasicStatus) with
    {
        HardState = new HardState(term, Vote: 0, Commit: 0),
        SoftState = new SoftState(role == RaftRole.Leader ? 1UL : 2UL, role),
    });
}
