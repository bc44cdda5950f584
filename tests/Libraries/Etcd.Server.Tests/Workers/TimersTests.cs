using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Server.Workers;
using Etcd.TestKit;

namespace Etcd.Server.Tests.Workers;

public sealed class TimersTests : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly ManualTimerClock _clock = new();
    private readonly LogLines _lines = new();
    private readonly MemberEnd _end = new(Logger.None);
    private readonly HealthChecks _health = new();
    private readonly Lifetime _lifetime = new();
    private readonly Timers _timers;

    public TimersTests()
    {
        var jobs = new Jobs(_clock, _lines.Log);
        jobs.Attach(_end, _health);
        _timers = new Timers(jobs, tickInterval: TimeSpan.FromMilliseconds(100), _clock);
    }

    public ValueTask DisposeAsync() => _lifetime.DisposeAsync();

    [Fact]
    public async Task Stop_WaitsForAJobThatRuns_AndNoneRunsAfterwards()
    {
        int runs = 0;
        var work = new TaskCompletionSource();
        Action run = _timers.Every(s_interval, "survey", () => ++runs == 1 ? work.Task : Task.CompletedTask);
        _timers.Start(_lifetime);
        _clock.Fire();

        Task stop = _lifetime.DisposeAsync().AsTask();

        Assert.False(stop.IsCompleted);
        work.SetResult();
        await stop;
        run();
        Assert.Equal(1, runs);
    }

    [Fact]
    public void FrequentJob_WhenTicksAreFarApart_HasATimerOfItsOwn()
    {
        int runs = 0;
        var timers = new Timers(new Jobs(_clock, _lines.Log), tickInterval: TimeSpan.FromSeconds(5), _clock);
        timers.Frequently("compaction", () => runs++);
        timers.Start(_lifetime);

        _clock.Fire();

        Assert.Equal(1, runs);
    }

    [Fact]
    public void Job_ThatThrows_IsLoggedOnceAndReportedUntilItSucceeds()
    {
        int runs = 0;
        _timers.Every(s_interval, "sweep", Throw);
        _timers.Every(s_interval, "survey", () => ++runs > 2 ? Task.CompletedTask : Task.FromException(new IOException("in a task")));
        _timers.Start(_lifetime);
        _clock.Fire();
        _clock.Fire();
        Assert.Equal(1, _lines.All.Count(static line =>
            line.Contains("job=sweep error=at once", StringComparison.Ordinal) && line.Contains("TimersTests.Throw", StringComparison.Ordinal)));
        Assert.Equal(1, _lines.All.Count(static line => line.Contains("job=survey error=in a task", StringComparison.Ordinal)));
        Assert.Equal(2, _health.Run()[0].Problems.Count);
        _clock.Fire();
        Assert.Equal("has a background job that fails (sweep)", Assert.Single(_health.Run()[0].Problems).Summary);
        Assert.False(_end.Task.IsCompleted);
    }

    [Fact]
    public async Task Job_WhoseInvariantFails_StopsTheMember()
    {
        _timers.Every(s_interval, "sweep", static () => Invariant.Holds(false, "it cannot be"));
        _timers.Start(_lifetime);
        _clock.Fire();
        Assert.Equal("it cannot be", Assert.IsType<InvariantException>(await _end.Task.WaitAsync(TimeSpan.FromSeconds(30))).Message);
    }

    [Fact]
    public void Job_StillRunningAtTheNextTick_IsSkippedWhileTheOthersRun()
    {
        int slow = 0, waiting = 0, quick = 0;
        var work = new TaskCompletionSource();
        _timers.Every(s_interval, "slow", () =>
        {
            if (++slow == 1)
                _clock.Fire();
        });
        _timers.Every(s_interval, "waiting", () =>
        {
            waiting++;
            return work.Task;
        });
        _timers.Every(s_interval, "quick", () => quick++);
        _timers.Start(_lifetime);
        _clock.Fire();
        work.SetResult();
        Assert.Equal((1, 1, 2), (slow, waiting, quick));
    }

    private static void Throw() => throw new InvalidOperationException("at once");
}
