using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

public sealed class LeaderChangeTests
{
    [Fact]
    public void HealthyCluster_LeaderAfterLeaderGoes_NoRequestFails()
    {
        string findings = string.Join('\n', Enumerable.Range(1, Tier.IsLong ? 500 : 20).SelectMany(static seed =>
            new LeaderChangeRun((ulong)seed, text: null).Run().Select(finding => $"seed {seed}: {finding}")));
        Assert.True(findings.Length == 0, findings);
    }
}
