using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Server.Choosing;
using Etcd.Server.Loop;
using Etcd.Server.Workers;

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
}
