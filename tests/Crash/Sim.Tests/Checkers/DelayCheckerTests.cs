using Etcd.Simulation.Checkers;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests.Checkers;

public sealed class DelayCheckerTests
{
    [Theory]
    [InlineData(10, "call starves")]
    [InlineData(500, null)]
    public void Renewal_WaitsForSeconds_IsFoundOnlyBesideQuickWrites(int writeMs, string? check)
    {
        var findings = new Findings();
        var checker = new DelayChecker(findings);
        for (int second = 1; second <= 4; second++)
            checker.Ended("KV/Put", term: 2, TimeSpan.FromSeconds(second), TimeSpan.FromSeconds(second, writeMs), isDone: true);

        checker.Ended("Lease/LeaseKeepAlive", term: 2, TimeSpan.Zero, TimeSpan.FromSeconds(5), isDone: false);

        Assert.Equal(check, findings.All.SingleOrDefault()?.Check);
    }
}
