using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Server.Choosing;
using Etcd.Server.Loop;
using Etcd.Server.Workers;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Choosing;

public sealed class FitnessHealthTests
{
    [Theory]
    [InlineData(3, false)]
    [InlineData(8, true)]
    public void Commit_ThatHangsWhileTheLogIsQuick_IsReportedWithItsTime(int seconds, bool isReported)
    {
        (var options, TimeProvider clock, TimeSpan commit) = (new MemberOptions(), TimeProvider.System, TimeSpan.FromSeconds(seconds));
        var vitals = new Vitals(options, new StallWatch(options, clock, Logger.None), () => commit, clock);
        var checks = new HealthChecks();

        new FitnessHealth(cluster: null!, new RaftView(clock), vitals, options, clock).Declare(checks);

        Assert.Equal(isReported ? commit : TimeSpan.Zero, vitals.Disk);
        Assert.Equal(isReported ? [commit] : [], checks.Run().SelectMany(static each => each.Problems).Select(static each => each.Delay));
    }

    [Theory]
    [InlineData(1100, true)]
    [InlineData(1200, true)]
    [InlineData(2000, false)]
    public void Pauses_AboutOnceASecond_AreReportedAtEveryMoment(int periodMilliseconds, bool isReported)
    {
        (var options, var clock, var checks) = (new MemberOptions(), new FakeTimeProvider(), new HealthChecks());
        var vitals = new Vitals(options, new StallWatch(options, clock, Logger.None), static () => TimeSpan.Zero, clock);
        new FitnessHealth(cluster: null!, new RaftView(clock), vitals, options, clock).Declare(checks);

        for (int milliseconds = 0; milliseconds < 20_000; milliseconds += 100)
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            bool isPaused = milliseconds % periodMilliseconds < 400;
            if (!isPaused)
                vitals.Tick();
            if (milliseconds > 12_000)
                Assert.Equal(isReported, checks.Run().SelectMany(static each => each.Problems).Any());
        }
    }
}
