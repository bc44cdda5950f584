using Etcd.Simulation.Runs;
using Etcd.TestKit;

namespace Etcd.Simulation.Tests;

public sealed class LeaderChangeTests
{
    [Fact]
    public void HealthyCluster_LeaderAfterLeaderGoes_NoRequestFails() => Assert.Empty(
        Enumerable.Range(1, TestSize.IsLong ? 500 : 20)
            .SelectMany(static seed => new LeaderChangeRun((ulong)seed, text: null).Run().Select(finding => $"seed {seed}: {finding}")));
}
