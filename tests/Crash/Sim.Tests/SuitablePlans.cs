using Etcd.Simulation.Faults;
using Etcd.Simulation.Mutations;
using Etcd.Simulation.Rebuilding;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Tests;

/// <summary>Saves the tests' time by skipping ordinary seeds that lack what a planted bug needs.</summary>
internal static class SuitablePlans
{
    public static bool MayReachItsBug(RunPlan plan) => plan.Bug switch
    {
        PlantedBug.StaleReadAfterStart => plan.Members == 1,
        PlantedBug.OldFilesGoTooEarly or PlantedBug.DefragmentationWithoutSync => plan.Encrypts,
        PlantedBug.TokenSurvivesPasswordChange => plan is { ChangesUsers: true, SignsTokens: false },
        PlantedBug.ShareIsZero => plan is { ChangesUsers: true, HasQuotas: true },
        _ when plan.Members == 1 => false,
        PlantedBug.ArchiveIgnoresLostRace => plan.Archives,
        PlantedBug.MembersAreNotCompared => plan.RestoresSnapshots,
        PlantedBug.TransferWithoutEvidence => plan.ChecksLeadership,
        PlantedBug.ReadsAloneDuringPromotion or PlantedBug.RaftKeepsItsFirstMembers => plan.Grows,
        PlantedBug.StalledLeaderExpiresLeases => Count(plan, FaultKind.ApplyStall) > 4,
        PlantedBug.ExpiredCandidateWins => plan.TakesLocks,
        PlantedBug.RotationDoesNotWaitForClients => plan.IsManaged,
        PlantedBug.RecoveryTakesAnySurvivor => plan is { Rebuild: RebuildKind.Recover, Members: >= 3 },
        PlantedBug.ProposesAgainAfterGoLeader or PlantedBug.ReadContextReused => plan.MixesWithGo,
        PlantedBug.ProposesAppliedRequestAgain => Count(plan, FaultKind.MoveLeader) > 40,
        PlantedBug.ProposesAgainAfterSnapshot => plan.Members > 2 && Count(plan, FaultKind.LostAppends) > 10,
        PlantedBug.RenewalOvertakesCheckpoint => Count(plan, FaultKind.SlowDisks) > 2,
        PlantedBug.WipedMemberVotes => plan.Members == 3 && Count(plan, FaultKind.WipedDisk) > 2,
        _ => true,
    };

    /// <summary>The seed that is tried first, for bugs that take long to find. If it no longer finds its bug, the test tries
    /// others, and prints the seed that does. If none does, <c>./dev sim --bug NAME --minutes 5</c> finds a new one.</summary>
    public static ulong? LastFinderOf(PlantedBug bug) => bug switch
    {
        PlantedBug.CompactionDropsTombstone => 209,
        PlantedBug.DatabaseAheadOfLog => 11,
        PlantedBug.ExpiredCandidateWins => 10,
        PlantedBug.LeaderTakesEveryRepeat => 15,
        PlantedBug.LocalReadAfterCrash => 3,
        PlantedBug.ProposesAgainAtElection => 4,
        PlantedBug.ProposesAppliedRequestAgain => 27,
        PlantedBug.ReadsAloneDuringPromotion => 57,
        PlantedBug.RotationDoesNotWaitForClients => 20,
        PlantedBug.ShareIsZero => 88,
        PlantedBug.TransferWithoutEvidence => 58,
        PlantedBug.StalledLeaderExpiresLeases => 328,
        _ => null,
    };

    private static int Count(RunPlan plan, FaultKind kind) => plan.Faults.Count(fault => fault.Kind == kind);
}
