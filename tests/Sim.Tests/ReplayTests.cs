using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

public sealed class ReplayTests
{
    [Theory, SystemTest]
    [InlineData(1116)] // With preemptions, users and passwords.
    [InlineData(20)] // A managed cluster, whose keys differ between the runs.
    public void Run_SameSeedTwice_LeavesTheSameTrace(int seed)
    {
        RunPlan plan = RunPlan.For((ulong)seed);
        RunResult first = ClusterRun.Run(plan), second = ClusterRun.Run(plan);
        Assert.Equal(first.TraceHash, second.TraceHash);
        Assert.Equal(first.Turns, second.Turns);
        Assert.True(first.Revisions > 50, $"only {first.Revisions} revisions");
    }

    [Fact]
    public void Run_AnotherSeed_LeavesAnotherTrace() =>
        Assert.NotEqual(ClusterRun.Run(Short(1)).TraceHash, ClusterRun.Run(Short(2)).TraceHash);

    private static RunPlan Short(ulong seed) => RunPlan.For(seed, 1, RunPlan.DefaultClients, TimeSpan.FromSeconds(5), PlantedBug.None);
}
