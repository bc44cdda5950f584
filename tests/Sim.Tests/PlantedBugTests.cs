using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

/// <summary>The proof that the checks can fail: each planted bug is found within a bounded number of seeds.</summary>
/// <remarks>The few that need many seeds are in the table of sim/README.md only; <c>./dev sim --bug NAME --first-only</c> finds them.</remarks>
public sealed class PlantedBugTests
{
    private const ulong MostSeeds = 60;

    /// <summary>A bug may break another promise first, but not in most of the seeds that reach it.</summary>
    private const int MostOtherFindings = 4;

    [Theory, SystemTest]
    [InlineData(nameof(PlantedBug.IndexApartFromEffects), 3, "divergence", Explicit = true)]
    [InlineData(nameof(PlantedBug.IndexAheadOfEffects), 3, "local read went back")]
    [InlineData(nameof(PlantedBug.DefragmentationDropsPending), 3, "member stopped")]
    [InlineData(nameof(PlantedBug.LogWithoutSync), 3, "boot")]
    [InlineData(nameof(PlantedBug.CutWithoutDirectorySync), 3, "boot", Explicit = true)]
    [InlineData(nameof(PlantedBug.CompactionDropsTombstone), 3, "watch: lost event", Explicit = true)]
    [InlineData(nameof(PlantedBug.WatchSkipsCompacted), 3, "watch: lost event", Explicit = true)]
    [InlineData(nameof(PlantedBug.ProgressAheadOfEvents), 3, "watch: progress ahead of events")]
    [InlineData(nameof(PlantedBug.WatchRepeatsRevision), 3, "watch: cancelled without need")]
    [InlineData(nameof(PlantedBug.WatchLosesRevisionCatchingUp), 3, "watch: lost event", Explicit = true)]
    [InlineData(nameof(PlantedBug.StaleReadAfterStart), 1, "revision went back")]
    [InlineData(nameof(PlantedBug.TxnReadsPresent), 3, "wrong past")]
    [InlineData(nameof(PlantedBug.LeaseEndsEarlyAfterPromotion), 3, "lease: ended early", Explicit = true)]
    [InlineData(nameof(PlantedBug.RenewalOvertakesCheckpoint), 3, "lease: checkpoint undoes a renewal", Explicit = true)]
    [InlineData(nameof(PlantedBug.LeaseNeverEndsAfterPromotion), 3, "lease: outlived")]
    [InlineData(nameof(PlantedBug.RefusedWriteComesBack), 3, "refused but applied")]
    [InlineData(nameof(PlantedBug.RepeatInvitedForLoggedWrite), 3, "applied twice")]
    [InlineData(nameof(PlantedBug.LeaderReadsWithoutQuorum), 3, "revision went back", Explicit = true)]
    [InlineData(nameof(PlantedBug.ReadBeforeApplied), 3, "revision went back", Explicit = true)]
    [InlineData(nameof(PlantedBug.VoteNotDurable), 3, "vote forgotten")]
    [InlineData(nameof(PlantedBug.LocalReadAfterCrash), 3, "local read went back")]
    [InlineData(nameof(PlantedBug.WipedMemberVotes), 3, "divergence", Explicit = true)]
    [InlineData(nameof(PlantedBug.MembersAreNotCompared), 3, "restore: different data served")]
    [InlineData(nameof(PlantedBug.DatabaseAheadOfLog), 3, "boot")]
    [InlineData(nameof(PlantedBug.AcknowledgesBeforeSync), 3, "member stopped")]
    [InlineData(nameof(PlantedBug.CampaignsBeforeSync), 3, "vote forgotten", Explicit = true)]
    [InlineData(nameof(PlantedBug.LeaderTakesEveryRepeat), 3, "logged twice")]
    [InlineData(nameof(PlantedBug.TransferWithoutEvidence), 3, "leadership does not settle")]
    [InlineData(nameof(PlantedBug.ArchiveIgnoresLostRace), 3, "archive: proof failed", Explicit = true)]
    [InlineData(nameof(PlantedBug.OldFilesGoTooEarly), 3, "encryption: not done")]
    [InlineData(nameof(PlantedBug.ReadsAloneDuringPromotion), 3, "revision went back")]
    [InlineData(nameof(PlantedBug.RecoveryTakesAnySurvivor), 3, "rebuild: acknowledged write lost", Explicit = true)]
    [InlineData(nameof(PlantedBug.RotationDoesNotWaitForClients), 3, "managed: client cut off")]
    [InlineData(nameof(PlantedBug.ProposesAgainAtElection), 3, "logged twice")]
    [InlineData(nameof(PlantedBug.ProposesAgainAfterSnapshot), 3, "logged twice", Explicit = true)]
    [InlineData(nameof(PlantedBug.ProposesAppliedRequestAgain), 3, "logged twice")]
    [InlineData(nameof(PlantedBug.ProposesAgainAfterGoLeader), 3, "logged twice")]
    [InlineData(nameof(PlantedBug.ReadContextReused), 3, "read context reused")]
    public void Bug_BoundedNumberOfSeeds_IsFoundByItsCheck(string bug, int members, string check)
    {
        List<string> others = [];
        for (ulong seed = 1; seed <= MostSeeds && others.Count < MostOtherFindings; seed++)
        {
            RunPlan plan = RunPlan.For(seed, members, RunPlan.DefaultClients, RunPlan.DefaultLoad, Enum.Parse<PlantedBug>(bug));
            IReadOnlyList<Finding> findings = ClusterRun.Run(plan).Findings;
            if (findings.Any(finding => finding.Check == check))
                return;
            others.AddRange(findings.Take(1).Where(finding => !Predicts(finding, check)).Select(finding => $"seed {seed}: {finding}"));
        }
        Assert.Fail($"no seed found {bug} as \"{check}\"\n{string.Join('\n', others)}");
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

    /// <summary>The check of a lease's checkpoint ends a run before the lease can end early, so it is no other promise.</summary>
    private static bool Predicts(Finding finding, string check) =>
        (finding.Check, check) is ("lease: checkpoint undoes a renewal", "lease: ended early");

    private static bool Same(RunPlan one, RunPlan other) =>
        (one.Seed, one.Members, one.Clients, one.Load, one.Bug) == (other.Seed, other.Members, other.Clients, other.Load, other.Bug);
}
