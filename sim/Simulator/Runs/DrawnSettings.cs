using Etcd.Api;
using Etcd.Server;
using Etcd.Simulation.Rights;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Backend;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Runs;

/// <summary>Draws the settings of one start of one member. Sizes are small, so that segments are cut, snapshots taken and batches filled
/// all the time.</summary>
/// <remarks>Sim.Tests lists the settings that are not drawn, with the reasons.</remarks>
internal static class DrawnSettings
{
    private const int RequestBytes = 10 << 10;

    public static MemberOptions ForMember(MemberOptions given, RunPlan plan, SimRandom chance)
    {
        long logBytes = chance.Magnitude(64 << 10, 16 << 20);
        MemberOptions options = given with
        {
            // Each of these election timeouts makes two seconds the shortest lease.
            ElectionTimeout = TimeSpan.FromMilliseconds(chance.OneOf(800, 1000, 1000, 1200)),
            HeartbeatInterval = TimeSpan.FromMilliseconds(chance.OneOf(100, 100, 133)),
            PreVote = Mostly(),
            InitialElectionTickAdvance = Mostly(),
            ElectsWhenLeaderExits = Mostly(),
            WaitsForNextLeader = Mostly(),
            ServesAheadOfDisk = Mostly(),
            ChoosesLeader = Mostly(),
            TransfersLeadershipOnSlowDisk = Mostly(),
            LeaderPriority = plan.HasPriorities ? chance.Between(-1, 2) : 0,
            MaxLearners = plan.IsManaged ? 4 : chance.Between(1, 4),
            CatchesUpFromDisk = chance.Chance(4000),
            EntryCostBytes = chance.OneOf(0, chance.Between(1, 1024)),
            SnapshotCount = (ulong)chance.Magnitude(6, 380),
            SnapshotCatchUpEntries = (ulong)chance.Magnitude(1, 63),
            SnapshotPartBytes = chance.Between(8, 64) << 10,
            WalSegmentBytes = chance.Magnitude(8, 127) << 10,
            MaxSnapshotFiles = chance.Between(1, 5),
            MaxWalFiles = chance.Between(1, 5),
            LogBudget = () => logBytes,
            HeapBytes = chance.Magnitude(16, 255) << 20,
            MaxRequestBytes = RequestBytes + chance.Below(RequestBytes),
            Backend = ForBackend(given.Backend, chance),
            CompactionBatchLimit = chance.Magnitude(4, 500),
            AutoCompactionPeriod = Mostly() ? TimeSpan.Zero : chance.Milliseconds(1000, 4000),
            LeastSurplusBytes = chance.Between(1, 64) << 10,
            SurplusWindow = chance.Milliseconds(200, 10_000),
            BootDefragmentationBytes = chance.Below(2),
            KeepsChecksums = plan.DamagesFiles || Mostly(),
            RepairsItself = plan.DamagesFiles || plan.IsManaged || Mostly(),
            ScrubInterval = plan.DamagesFiles ? TimeSpan.FromMilliseconds(500) : chance.Milliseconds(1000, 30_000),
            InitialCorruptCheck = Mostly(),
            CorruptCheckInterval = chance.Milliseconds(2000, 60_000),
            CompactHashCheckInterval = chance.Milliseconds(2000, 60_000),
            HoldClusterVersion = Mostly(),
            IsV2Explicit = true,
            MaxClusterVersion = Mostly() ? MemberOptions.OwnVersion : chance.OneOf(ClusterVersion.V35, ClusterVersion.V36),
            // No flag sets this one, so all members have the same.
            LeaseCheckpointInterval = TimeSpan.FromSeconds(SimRandom.For(plan.Seed, "checkpoints").OneOf(1, 1, 2, 300)),
            AuthToken = plan.SignsTokens ? SigningSecret.Setting : given.AuthToken,
            TokenTtl = chance.Milliseconds(1000, 300_000),
            BcryptCost = 4,
        };
        return Mostly() ? options with { CompactionSleepInterval = chance.Milliseconds(4, 500) } : options;

        bool Mostly() => chance.Chance(7500);
    }

    public static MemberOptions WithQuota(MemberOptions given, SimRandom chance) => given with
    {
        Backend = given.Backend with { QuotaBackendBytes = chance.Magnitude(32, 255) << 10, DisarmsNoSpace = chance.Chance(7500) },
    };

    public static ApiOptions ForApi(SimRandom chance) => new()
    {
        MaxTxnOps = chance.OneOf(6, 128, 128),
        MaxRequestBytes = chance.Magnitude(64, RequestBytes),
        WatchProgressInterval = chance.Milliseconds(200, 3000),
        ServesBeforeReady = chance.Chance(5000),
        AdmitsLegacyClients = chance.Chance(2000),
        EnableV2 = false,
        EnableGateway = false,
    };

    private static BackendOptions ForBackend(BackendOptions given, SimRandom chance) => given with
    {
        BatchInterval = chance.Chance(3000) ? TimeSpan.Zero : chance.Milliseconds(8, 1000),
        BatchLimit = chance.Magnitude(4, 2000),
        ShrinksAutomatically = chance.Chance(7500),
        KeepsDiskReserve = chance.Chance(7500),
    };
}
