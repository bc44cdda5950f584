using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Settings of a member among others.</summary>
internal static class ClusteringFlags
{
    private const string Clustering = FlagSections.Clustering;

    public static IReadOnlyList<Setting> All { get; } =
    [
        Urls("initial-advertise-peer-urls", Clustering, "http://localhost:2380", "List of this member's peer URLs to advertise to the rest of the cluster.", static (o, v) => o.InitialAdvertisePeerUrls = v),
        Text("initial-cluster", Clustering, "default=http://localhost:2380", "Initial cluster configuration for bootstrapping.", static (o, v) => o.Member.InitialCluster = v),
        OneOf("initial-cluster-state", Clustering, ["new", "existing"], "Initial cluster state ('new' when bootstrapping a new cluster or 'existing' when joining one).", static (o, v) => o.InitialClusterState = v),
        Text("moved-from", Clustering, "",
            "The former peer URL of a managed member that has moved. It then starts, and changes its URL in the cluster itself.",
            static (o, v) => o.Member.MovedFrom = v) with { Since = Setting.OnlyHere },
        Text("initial-cluster-token", Clustering, "etcd-cluster", "Initial cluster token for the etcd cluster during bootstrap.", static (o, v) => o.Member.InitialClusterToken = v),
        Urls("advertise-client-urls", Clustering, "http://localhost:2379", "List of this member's client URLs to advertise to the public.", static (o, v) => o.AdvertiseClientUrls = v),
        Bool("strict-reconfig-check", Clustering, true, "Reject reconfiguration requests that would cause quorum loss.", static (o, v) => o.Member.StrictReconfigCheck = v),
        Integer("max-learners", Clustering, 1, "Maximum number of learners that can be in the cluster membership.", static (o, v) => o.Member.MaxLearners = v) with { Since = "3.6" },
        Bool("hold-cluster-version", Clustering, true, "Keep the cluster version that an older etcd wrote, so that you can go back to that etcd.", static (o, v) => o.Member.HoldClusterVersion = v) with { Since = Setting.OnlyHere },
        OneOf("max-cluster-version", Clustering, ["3.7", "3.6", "3.5"],
            "The highest cluster version to set, also in a new or restored cluster. That release of Go's etcd can then open the data.",
            static (o, v) => o.Member.MaxClusterVersion = new(3, Version.Parse(v).Minor, 0)) with { Since = Setting.OnlyHere },
        Bool("serve-ahead-of-disk", Clustering, true,
            "Serve what a quorum has saved without waiting for this member's own disk.",
            static (o, v) => o.Member.ServesAheadOfDisk = v) with { Since = Setting.OnlyHere },
        Bool("choose-leader", Clustering, true,
            "The leader hands over to a member that reaches more members, is much healthier, or has a higher --leader-priority.",
            static (o, v) => o.Member.ChoosesLeader = v) with { Since = Setting.OnlyHere },
        Integer("leader-priority", Clustering, 0,
            "Among healthy members, the one with the highest number leads. A negative number keeps a small or distant member from leading.",
            static (o, v) => o.Member.LeaderPriority = v) with { Since = Setting.OnlyHere },
        Bool("transfer-leadership-on-slow-disk", Clustering, true, "False has the effect of --choose-leader=false.",
            static (o, v) => o.Member.TransfersLeadershipOnSlowDisk = v) with { Since = Setting.OnlyHere },
        Bool("catch-up-from-disk", Clustering, true,
            "A leader keeps WAL segments beyond --max-wals for a member that is away, and sends it what it missed instead of a snapshot.",
            static (o, v) => o.Member.CatchesUpFromDisk = v) with { Since = Setting.OnlyHere },
        Bool("wait-for-slow-followers", Clustering, true, "Pause writes for a voter that would otherwise need a snapshot.", Nowhere) with
        {
            Since = Setting.OnlyHere,
            NoEffect = "a slow follower gets its entries from the write-ahead log, so writes never wait for it",
        },
        Bool("elect-on-leader-exit", Clustering, true, "Start an election at once when the leader's machine rejects connections (needs --pre-vote).",
            static (o, v) => o.Member.ElectsWhenLeaderExits = v) with { Since = Setting.OnlyHere },
        Bool("wait-for-next-leader", Clustering, true,
            "When the leader changes, send waiting reads and provably lost writes to the next one instead of failing them.",
            static (o, v) => o.Member.WaitsForNextLeader = v) with { Since = Setting.OnlyHere },
        Bool("next-cluster-version-compatible", Clustering, true, "Join clusters, and open data directories, of the next minor version.", Nowhere) with
        {
            Since = "3.4",
            Until = "3.4",
            NoEffect = "every version up to 3.7 is understood anyway",
        },
        Duration("downgrade-check-time", Clustering, "4s", "Time between two checks of the progress of a downgrade.", Nowhere) with
        {
            Since = "3.6",
            NoEffect = "the leader compares the members' versions every 4 seconds, downgrade or not",
        },
    ];
}
