using System.Reflection;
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

    /// <summary>The simulator's lock knows by its field's name that all runs share it. Otherwise, its uses in earlier runs would change
    /// where a run is preempted.</summary>
    [Fact]
    public void StaticLocks_AreNamedAsStaticFields() => Assert.Empty(
        from type in typeof(ClusterRun).Assembly.GetTypes()
        from member in type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
        where member.FieldType.Name == "Lock" && !member.Name.StartsWith("s_", StringComparison.Ordinal)
        select $"{type.Name}.{member.Name}");

    [Fact]
    public void Run_AnotherSeed_LeavesAnotherTrace() =>
        Assert.NotEqual(ClusterRun.Run(Short(1)).TraceHash, ClusterRun.Run(Short(2)).TraceHash);

    private static RunPlan Short(ulong seed) => RunPlan.For(seed, 1, RunPlan.DefaultClients, TimeSpan.FromSeconds(5), PlantedBug.None);
}
