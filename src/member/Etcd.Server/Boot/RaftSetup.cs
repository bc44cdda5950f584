using Etcd.Foundation.FailPoints;
using Etcd.Raft;
using Etcd.Server.CatchingUp;
using Etcd.Server.Loop;
using Etcd.Store.Membership;

namespace Etcd.Server.Boot;

/// <summary>Configures raft for a member whose files have been loaded.</summary>
internal static class RaftSetup
{
    private static ulong MessageBytes => (ulong)Limit.Of(1024 * 1024, least: 64);

    public static RaftNode NewNode(
        BootedMember booted, MemberOptions options, CatchUp catchUp, LogLimits limits, RaftLogger raftLog, TimeProvider clock)
    {
        var raft = new RaftNode(new RaftConfig
        {
            Id = booted.MemberId,
            Storage = booted.Storage,
            CompactedLog = catchUp,
            Applied = booted.Start.Index,
            ElectionTick = options.ElectionTicks,
            HeartbeatTick = 1,
            AsyncStorageWrites = true,
            AppliesUnsavedEntries = options.ServesAheadOfDisk,
            MaxSizePerMsg = MessageBytes,
            MaxInflightMsgs = Limit.Of(512, least: 2),
            MaxInflightBytes = Math.Max(MessageBytes, (ulong)limits.InflightBytes),
            CheckQuorum = true,
            PreVote = options.PreVote,
            AskerConfirmsRead = true,
            FavorsBestCandidate = options.ElectsWhenLeaderExits,
            Dialect = ClusterVersion.DialectOf(booted.Rooms.Cluster.Current.Version),
            Seed = (ulong)clock.GetUtcNow().Ticks,
            Logger = raftLog,
        });
        if (booted.Bootstrap.Count > 0)
            raft.Bootstrap(booted.Bootstrap);
        else if (booted.Rooms.Cluster.Current.ConfState is { Voters.Count: > 0 } members)
            RaftMembers.Configure(raft, members);
        return raft;
    }
}
