using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

/// <summary>The same seeds each time; <c>./dev sim</c> tries others.</summary>
public sealed class BatchTests
{
    private const int FirstSeeds = 6, AllSeeds = 200;

    [Fact]
    public void FirstSeeds_UseEveryFeature_AndFindNothing()
    {
        RunPlan[] plans = Plans(1, FirstSeeds);
        Assert.Contains(plans, static plan => plan is { Archives: true, Encrypts: true });
        Assert.Contains(plans, static plan => plan is { Audits: true, Encrypts: true });
        Assert.Contains(plans, static plan => plan.PromotesLearners);
        Assert.All(plans, AssertNothingIsFound);
    }

    [Fact(Explicit = true)]
    public void FurtherSeeds_FindNothing() => Assert.All(Plans(FirstSeeds + 1, AllSeeds - FirstSeeds), AssertNothingIsFound);

    private static RunPlan[] Plans(int first, int count) =>
    [
        .. Enumerable.Range(first, count).Select(static seed =>
            RunPlan.For((ulong)seed, RunPlan.DefaultMembers, RunPlan.DefaultClients, RunPlan.DefaultLoad, PlantedBug.None)),
    ];

    private static void AssertNothingIsFound(RunPlan plan)
    {
        RunResult result = ClusterRun.Run(plan);
        Assert.True(result.Findings.Count == 0, $"{plan.Command}\n{string.Join('\n', result.Findings)}");
    }
}
