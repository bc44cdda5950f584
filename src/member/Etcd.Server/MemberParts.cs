using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Foundation.Threading;
using Etcd.Server.Applying;
using Etcd.Server.Boot;
using Etcd.Server.Feed;
using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Server.Proposals;
using Etcd.Server.Reads;
using Etcd.Server.Snapshots;
using Etcd.Server.Storage;
using Etcd.Server.Workers;

namespace Etcd.Server;

/// <summary>What a feature may use when it attaches to a member that has not started yet (docs/internals/start.md).</summary>
/// <param name="Stopping">Is canceled when the member begins to reject requests.</param>
internal sealed record MemberParts(
    BootedMember Booted, MemberOptions Options, IFileSystem Files, MemberEnd End, TimeProvider Clock, Logger Log,
    CancellationToken Stopping)
{
    public required HealthChecks Health { get; init; }

    public required Jobs Jobs { get; init; }

    public required MemoryAccountant Memory { get; init; }

    public required DataMemory DataMemory { get; init; }

    public required DiskReserve Reserve { get; init; }

    public required Upkeep Upkeep { get; init; }

    public required RaftView View { get; init; }

    public required MemberLoop Raft { get; init; }

    public required LeadershipCalls Leadership { get; init; }

    public required Connections Connections { get; init; }

    public required Proposer Proposer { get; init; }

    public required SavedBarrier Barrier { get; init; }

    public required ApplyInbox Apply { get; init; }

    public required AppliedPosition Applied { get; init; }

    public required AppliedFeed Feed { get; init; }

    public required SnapshotKeeper Snapshots { get; init; }

    public required PeerQuestions Peers { get; init; }

    /// <summary>Each runs when the loops do, and adds its stop to the lifetime that fits.</summary>
    public List<Action<FeatureLifetimes>> OnStart { get; } = [];
}

/// <param name="Serving">Stops first, while requests still succeed: for work that is to be finished.</param>
/// <param name="Running">Stops when requests are rejected and the loops still run: for work that is to be given up.</param>
internal sealed record FeatureLifetimes(Lifetime Serving, Lifetime Running);
