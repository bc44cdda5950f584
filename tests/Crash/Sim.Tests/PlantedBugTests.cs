using System.Collections.Concurrent;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

/// <summary>The proof that the checks can fail: ordinary seeds find each planted bug.</summary>
public sealed class PlantedBugTests(ITestOutputHelper output)
{
    private const int MostSeeds = 60;

    private static readonly ConcurrentDictionary<ulong, IReadOnlyList<Finding>> s_withoutBug = new();

    [Theory, SystemTest]
    [InlineData(nameof(PlantedBug.IndexApartFromEffects), "wrong state")]
    [InlineData(nameof(PlantedBug.IndexAheadOfEffects), "wrong state")]
    [InlineData(nameof(PlantedBug.DefragmentationDropsPending), "wrong state")]
    [InlineData(nameof(PlantedBug.DefragmentationWithoutSync), "boot", Explicit = true)]
    [InlineData(nameof(PlantedBug.LogWithoutSync), "not durable: unreadable")]
    [InlineData(nameof(PlantedBug.CutWithoutDirectorySync), "not durable: unreadable")]
    [InlineData(nameof(PlantedBug.CompactionDropsTombstone), "watch: torn revision")]
    [InlineData(nameof(PlantedBug.WatchSkipsCompacted), "watch: lost event")]
    [InlineData(nameof(PlantedBug.ProgressAheadOfEvents), "watch: progress ahead of events")]
    [InlineData(nameof(PlantedBug.WatchRepeatsRevision), "watch: cancelled without need")]
    [InlineData(nameof(PlantedBug.WatchLosesRevisionCatchingUp), "watch: lost event")]
    [InlineData(nameof(PlantedBug.StaleReadAfterStart), "stale read")]
    [InlineData(nameof(PlantedBug.TxnReadsPresent), "wrong response")]
    [InlineData(nameof(PlantedBug.LeaseEndsEarlyAfterPromotion), "lease: ended early")]
    [InlineData(nameof(PlantedBug.RenewalOvertakesCheckpoint), "lease: checkpoint undoes a renewal", Explicit = true)]
    [InlineData(nameof(PlantedBug.LeaseNeverEndsAfterPromotion), "lease: outlived")]
    [InlineData(nameof(PlantedBug.RefusedWriteComesBack), "refused but applied")]
    [InlineData(nameof(PlantedBug.RepeatInvitedForLoggedWrite), "refused but applied")]
    [InlineData(nameof(PlantedBug.VoteNotDurable), "not durable: vote")]
    [InlineData(nameof(PlantedBug.LocalReadAfterCrash), "local read went back")]
    [InlineData(nameof(PlantedBug.LeaderReadsWithoutQuorum), "not confirmed by a quorum")]
    [InlineData(nameof(PlantedBug.ReadBeforeApplied), "stale read")]
    [InlineData(nameof(PlantedBug.WatchersForgottenAtSnapshot), "watch: progress ahead of events", Explicit = true)]
    [InlineData(nameof(PlantedBug.WipedMemberVotes), "divergence", Explicit = true)]
    [InlineData(nameof(PlantedBug.MembersAreNotCompared), "restore: different data served")]
    [InlineData(nameof(PlantedBug.DatabaseAheadOfLog), "not durable: database and log")]
    [InlineData(nameof(PlantedBug.AcknowledgesBeforeSync), "not durable: acknowledgement")]
    [InlineData(nameof(PlantedBug.CampaignsBeforeSync), "not durable: vote")]
    [InlineData(nameof(PlantedBug.TransferWithoutEvidence), "leadership does not settle")]
    [InlineData(nameof(PlantedBug.ArchiveIgnoresLostRace), "archive: damaged", Explicit = true)]
    [InlineData(nameof(PlantedBug.OldFilesGoTooEarly), "not durable: snapshot")]
    [InlineData(nameof(PlantedBug.ReadsAloneDuringPromotion), "wrong response")]
    [InlineData(nameof(PlantedBug.RecoveryTakesAnySurvivor), "rebuild: wrong data", Explicit = true)]
    [InlineData(nameof(PlantedBug.RotationDoesNotWaitForClients), "managed: client cut off")]
    [InlineData(nameof(PlantedBug.ProposesAgainAtElection), "logged twice")]
    [InlineData(nameof(PlantedBug.ProposesAgainAfterSnapshot), "logged twice", Explicit = true)]
    [InlineData(nameof(PlantedBug.ProposesAppliedRequestAgain), "logged twice")]
    [InlineData(nameof(PlantedBug.LeaderTakesEveryRepeat), "logged twice")]
    [InlineData(nameof(PlantedBug.ProposesAgainAfterGoLeader), "logged twice")]
    [InlineData(nameof(PlantedBug.ReadContextReused), "read context reused")]
    [InlineData(nameof(PlantedBug.RaftKeepsItsFirstMembers), "wrong voters")]
    [InlineData(nameof(PlantedBug.ResponseKeepsItsPages), "leak")]
    [InlineData(nameof(PlantedBug.StalledLeaderExpiresLeases), "lease: expired at a stalled leader")]
    [InlineData(nameof(PlantedBug.ExpiredCandidateWins), "lock: wrong owner")]
    [InlineData(nameof(PlantedBug.ShareIsZero), "share without a cause")]
    [InlineData(nameof(PlantedBug.TokenSurvivesPasswordChange), "rights: wrong response")]
    public void Bug_IsFoundByASeedThatPassesWithoutIt(string bug, string check)
    {
        PlantedBug planted = Enum.Parse<PlantedBug>(bug);
        IEnumerable<RunPlan> suitable = Enumerable.Range(1, int.MaxValue)
            .Select(seed => RunPlan.For((ulong)seed, bug: planted))
            .Where(SuitablePlans.MayReachItsBug)
            .Take(MostSeeds);

        RunPlan? failing = (SuitablePlans.LastFinderOf(planted) is { } last ? suitable.Prepend(RunPlan.For(last, bug: planted)) : suitable)
            .FirstOrDefault(plan => ClusterRun.Run(plan).Findings.Any(found => found.Check.StartsWith(check, StringComparison.Ordinal)));

        Assert.NotNull(failing);
        output.WriteLine($"seed {failing.Seed} finds {bug}");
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
