using System.Collections.Concurrent;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

/// <summary>The proof that the checks can fail: ordinary seeds find each planted bug.</summary>
public sealed class PlantedBugTests
{
    private const int MostSeeds = 60;

    private static readonly ConcurrentDictionary<ulong, IReadOnlyList<Finding>> s_withoutBug = new();

    [Theory, SystemTest]
    [InlineData(nameof(PlantedBug.IndexApartFromEffects))]
    [InlineData(nameof(PlantedBug.IndexAheadOfEffects))]
    [InlineData(nameof(PlantedBug.DefragmentationDropsPending))]
    [InlineData(nameof(PlantedBug.DefragmentationWithoutSync), Explicit = true)]
    [InlineData(nameof(PlantedBug.LogWithoutSync))]
    [InlineData(nameof(PlantedBug.CutWithoutDirectorySync))]
    [InlineData(nameof(PlantedBug.CompactionDropsTombstone))]
    [InlineData(nameof(PlantedBug.WatchSkipsCompacted))]
    [InlineData(nameof(PlantedBug.ProgressAheadOfEvents))]
    [InlineData(nameof(PlantedBug.WatchRepeatsRevision))]
    [InlineData(nameof(PlantedBug.WatchLosesRevisionCatchingUp))]
    [InlineData(nameof(PlantedBug.StaleReadAfterStart))]
    [InlineData(nameof(PlantedBug.TxnReadsPresent))]
    [InlineData(nameof(PlantedBug.LeaseEndsEarlyAfterPromotion))]
    [InlineData(nameof(PlantedBug.RenewalOvertakesCheckpoint), Explicit = true)]
    [InlineData(nameof(PlantedBug.LeaseNeverEndsAfterPromotion))]
    [InlineData(nameof(PlantedBug.RefusedWriteComesBack))]
    [InlineData(nameof(PlantedBug.RepeatInvitedForLoggedWrite))]
    [InlineData(nameof(PlantedBug.VoteNotDurable))]
    [InlineData(nameof(PlantedBug.LocalReadAfterCrash))]
    [InlineData(nameof(PlantedBug.LeaderReadsWithoutQuorum))]
    [InlineData(nameof(PlantedBug.ReadBeforeApplied))]
    [InlineData(nameof(PlantedBug.WatchersForgottenAtSnapshot), Explicit = true)]
    [InlineData(nameof(PlantedBug.WipedMemberVotes), Explicit = true)]
    [InlineData(nameof(PlantedBug.MembersAreNotCompared))]
    [InlineData(nameof(PlantedBug.DatabaseAheadOfLog))]
    [InlineData(nameof(PlantedBug.AcknowledgesBeforeSync))]
    [InlineData(nameof(PlantedBug.CampaignsBeforeSync))]
    [InlineData(nameof(PlantedBug.TransferWithoutEvidence))]
    [InlineData(nameof(PlantedBug.ArchiveIgnoresLostRace), Explicit = true)]
    [InlineData(nameof(PlantedBug.OldFilesGoTooEarly))]
    [InlineData(nameof(PlantedBug.ReadsAloneDuringPromotion))]
    [InlineData(nameof(PlantedBug.RecoveryTakesAnySurvivor), Explicit = true)]
    [InlineData(nameof(PlantedBug.RotationDoesNotWaitForClients))]
    [InlineData(nameof(PlantedBug.ProposesAgainAtElection))]
    [InlineData(nameof(PlantedBug.ProposesAgainAfterSnapshot), Explicit = true)]
    [InlineData(nameof(PlantedBug.ProposesAppliedRequestAgain))]
    [InlineData(nameof(PlantedBug.LeaderTakesEveryRepeat))]
    [InlineData(nameof(PlantedBug.ProposesAgainAfterGoLeader))]
    [InlineData(nameof(PlantedBug.ReadContextReused))]
    public void Bug_IsFoundByASeedThatPassesWithoutIt(string bug)
    {
        RunPlan? failing = Enumerable.Range(1, int.MaxValue)
            .Select(seed => RunPlan.For((ulong)seed, bug: Enum.Parse<PlantedBug>(bug)))
            .Where(SuitablePlans.MayReachItsBug)
            .Take(MostSeeds)
            .FirstOrDefault(static plan => ClusterRun.Run(plan).Findings.Count > 0);

        Assert.NotNull(failing);
        Assert.Empty(s_withoutBug.GetOrAdd(failing.Seed, static seed => ClusterRun.Run(RunPlan.For(seed)).Findings));
    }

    [Fact]
    public void Shrinker_FailingRun_KeepsWhatBreaksTheSamePromise()
    {
        RunPlan plan = RunPlan.For(1, 3, RunPlan.DefaultClients, RunPlan.DefaultLoad, PlantedBug.TxnReadsPresent);
        RunResult failing = ClusterRun.Run(plan);
        RunPlan shrunk = Shrinker.Shrink(failing);
        Assert.True(shrunk.Faults.Count < plan.Faults.Count, "no fault was left out");
        Assert.Contains(ClusterRun.Run(shrunk).Findings, finding => finding.Check == failing.Findings[0].Check);
        Assert.Contains("--seed 1 ", shrunk.Command, StringComparison.Ordinal);
    }

    /// <summary>What the printed command says is the very run.</summary>
    [Fact]
    public void Command_OfAShrunkRun_MeansTheSamePlan()
    {
        RunPlan plan = RunPlan.For(5, 3, 2, RunPlan.DefaultLoad, PlantedBug.ReadBeforeApplied);
        plan = plan with { Faults = [.. plan.Faults.Take(1)] };
        Arguments parsed = Arguments.Parse(plan.Command.Split(' ')[2..], TextWriter.Null)!;
        RunPlan again = parsed.PlanFor(parsed.Seed!.Value);
        Assert.True(Same(plan, again), again.Command);
        Assert.Equal(plan.Faults, again.Faults);
    }

    private static bool Same(RunPlan one, RunPlan other) =>
        (one.Seed, one.Members, one.Clients, one.Load, one.Bug) == (other.Seed, other.Members, other.Clients, other.Load, other.Bug);
}
