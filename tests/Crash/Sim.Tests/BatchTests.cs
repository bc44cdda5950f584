using Etcd.Simulation.Rebuilding;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

/// <summary>The same seeds each time; <c>./dev sim</c> tries others.</summary>
public sealed class BatchTests
{
    private const int AllSeeds = 200, SeedsInCi = 60;

    private static readonly int[] s_chosen = [1, 2, 7, 11, 40, 715, 1189];

    [Fact]
    [OnlyOn(OsKind.Linux, "the audit log")]
    public void ChosenSeeds_UseEveryFeature_AndFindNothing()
    {
        RunPlan[] plans = Plans(s_chosen);
        Assert.Contains(plans, static plan => plan is { HasEverything: true, IsManaged: true, CarriesSteps: true });
        Assert.Contains(plans, static plan => plan is { Archives: true, Encrypts: true, IsManaged: false });
        Assert.Contains(plans, static plan => plan is { Audits: true, Encrypts: true, Grows: true, PromotesLearners: false });
        Assert.Equal(Enum.GetValues<RebuildKind>(), plans.Select(static plan => plan.Rebuild).Distinct().Order());
        Assert.Contains("rejoined under a new id", plans.Select(AssertNothingIsFound).ToArray().SelectMany(static run => run.Reached));
    }

    [Fact, SystemTest]
    public void FurtherSeeds_FindNothing_AndKeepTheExcusesUnderTheirCaps()
    {
        var report = new BatchReport();

        foreach (RunPlan plan in Plans(Enumerable.Range(1, Tier.IsLong ? AllSeeds : SeedsInCi).Except(s_chosen)))
            report.Add(AssertNothingIsFound(plan));

        Assert.Empty(report.OverusedExcuses);
    }

    private static RunPlan[] Plans(IEnumerable<int> seeds) => [.. seeds.Select(static seed => RunPlan.For((ulong)seed))];

    private static RunResult AssertNothingIsFound(RunPlan plan)
    {
        RunResult result = ClusterRun.Run(plan);
        Assert.True(result.Findings.Count == 0, $"{plan.Command}\n{string.Join('\n', result.Findings)}");
        return result;
    }
}
