using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Settings of one member: its name, folders, addresses and limits.</summary>
internal static class MemberFlags
{
    private const string Member = FlagSections.Member;

    /// <summary>Shorter limits would cut off streams between two heartbeats.</summary>
    private static readonly TimeSpan s_shortestRaftTimeout = TimeSpan.FromSeconds(5);

    public static IReadOnlyList<Setting> All { get; } =
    [
        Text("config-file", Member, "", "Read all settings from this YAML file. All other flags and variables are ignored.", static (o, v) => o.ConfigFile = v),
        Text("name", Member, "default", "Human-readable name for this member.", static (o, v) => o.Member.Name = v),
        Text("data-dir", Member, "${name}.etcd", "Path to the data directory.", static (o, v) => o.Member.DataDirectory = v),
        Text("wal-dir", Member, "", "Path to the dedicated wal directory.", static (o, v) => o.Member.WalDirectory = v),
        Unsigned("snapshot-count", Member, 10_000, "Number of applied requests after which a snapshot is saved to disk.", static (o, v) => o.Member.SnapshotCount = v),
        Unsigned("snapshot-catchup-entries", Member, 5000, "Entries older than the latest snapshot that stay in memory, for slow followers.", static (o, v) => o.Member.SnapshotCatchUpEntries = v) with { Since = "3.6" },
        Milliseconds("heartbeat-interval", Member, 100, "Time (in milliseconds) of a heartbeat interval.", static (o, v) => o.Member.HeartbeatInterval = v),
        Milliseconds("election-timeout", Member, 1000, "Time (in milliseconds) for an election to timeout.", static (o, v) => o.ElectionTimeout = v),
        Bool("initial-election-tick-advance", Member, true, "Whether to fast-forward initial election ticks on boot for faster election.", static (o, v) => o.Member.InitialElectionTickAdvance = v),
        Bool("pre-vote", Member, true, "Before an election, ask the other members whether it could be won (raft's pre-vote), so that a member that was cut off does not disturb the leader.", static (o, v) => o.Member.PreVote = v) with { Since = "3.4" },
        Urls("listen-peer-urls", Member, "http://localhost:2380", "List of URLs to listen on for peer traffic.", static (o, v) => o.ListenPeerUrls = v),
        Urls("listen-client-urls", Member, "http://localhost:2379", "List of URLs to listen on for client grpc traffic and http as long as --listen-client-http-urls is not specified.", static (o, v) => o.ListenClientUrls = v),
        Urls("listen-client-http-urls", Member, "", "List of URLs to listen on for http only client traffic; then --listen-client-urls serves only grpc.", static (o, v) => o.ListenClientHttpUrls = v) with { Since = "3.4" },
        Urls("listen-metrics-urls", Member, "", "List of URLs to listen on for the /metrics and health endpoints.", static (o, v) => o.ListenMetricsUrls = v),
        Integer("max-snapshots", Member, 5, "Maximum number of snapshot files to retain (0 is unlimited).", static (o, v) => o.Member.MaxSnapshotFiles = v),
        Integer("max-wals", Member, 5, "Maximum number of wal files to retain (0 is unlimited).", static (o, v) => o.Member.MaxWalFiles = v),
        Long("quota-backend-bytes", Member, 0, "Raise alarms when backend size exceeds the given quota (0 defaults to low space quota).", static (o, v) => o.Member.Backend.QuotaBackendBytes = v),
        Duration(
            "backend-batch-interval", Member, "100ms",
            "Maximum time before commit the backend transaction. Without this flag, a small batch of keys and leases waits up to 1s.",
            static (o, v) => o.Member.Backend.BatchInterval = v) with { Since = "3.4" },
        Integer("backend-batch-limit", Member, 0, "Maximum operations before commit the backend transaction (0 is 10000).", static (o, v) => o.Member.Backend.BatchLimit = v) with { Since = "3.4" },
        OneOf("backend-bbolt-freelist-type", Member, ["map", "array"], "How the database keeps track of free pages.", Nowhere) with
        {
            Since = "3.5",
            NoEffect = "there is one way, which suits small and large databases",
        },
        Integer("bootstrap-defrag-threshold-megabytes", Member, 0, "At start, defragment the database if that frees at least this many megabytes (0 is never).", static (o, v) => o.BootstrapDefragThresholdMegabytes = v) with { Since = "3.6" },
        Integer("max-txn-ops", Member, 128, "Maximum number of operations permitted in a transaction.", static (o, v) => o.Api.MaxTxnOps = v),
        Integer("max-request-bytes", Member, 1_572_864, "Maximum client request size in bytes the server will accept.", static (o, v) => o.MaxRequestBytes = v),
        Unsigned("max-concurrent-streams", Member, uint.MaxValue, "Maximum concurrent streams that each client can open at a time.", static (o, v) => o.Grpc.MaxConcurrentStreams = (uint)Math.Min(v, uint.MaxValue)) with { Since = "3.4" },
        Bool("enable-grpc-gateway", Member, true, "Serve the v3 API as JSON under /v3/.", static (o, v) => o.Api.EnableGateway = v) with { Since = "3.4" },
        Bool(
            "serve-before-ready", Member, false,
            "Let any client read and save this member's own data before it has reached its cluster. Clients then do not avoid it.",
            static (o, v) => o.Api.ServesBeforeReady = v) with { Since = Setting.OnlyHere },
        Bool("enable-console", Member, true, "Serve a page about the cluster under /console/.", static (o, v) => o.Console.IsEnabled = v) with { Since = Setting.OnlyHere },
        Text("cluster-name", Member, "", "Name that the console shows beside the cluster's ID, such as production.",
            static (o, v) => o.Console.ClusterName = v) with { Since = Setting.OnlyHere },
        Duration("grpc-keepalive-min-time", Member, "5s", "Minimum duration interval that a client should wait before pinging server.", static (o, v) => o.Grpc.KeepAliveMinTime = v),
        Duration("grpc-keepalive-interval", Member, "2h", "Frequency duration of server-to-client ping to check if a connection is alive (0 to disable).", static (o, v) => o.Grpc.KeepAliveInterval = v),
        Duration("grpc-keepalive-timeout", Member, "20s", "Additional duration of wait before closing a non-responsive connection (0 to disable).", static (o, v) => o.Grpc.KeepAliveTimeout = v),
        Bool("socket-reuse-port", Member, false, "Let other processes listen on the same addresses (SO_REUSEPORT), so that a new server can start before the old one exits.", static (o, v) => o.SocketReusePort = v) with { Since = "3.5" },
        Bool("socket-reuse-address", Member, true, "Allow listening on an address that still has closing connections (SO_REUSEADDR).", Nowhere) with
        {
            Since = "3.5",
            NoEffect = "listeners always have SO_REUSEADDR",
        },
        Duration("raft-read-timeout", Member, "5s", "Close a connection to another member that has sent nothing for this long (at least 5s).", static (o, v) => o.Peer.ReadTimeout = AtLeast(v)) with { Since = "3.5" },
        Duration("raft-write-timeout", Member, "5s", "Close a connection to another member that has accepted no data for this long (at least 5s).", static (o, v) => o.Peer.WriteTimeout = AtLeast(v)) with { Since = "3.5" },
        Text("limits-file", Member, "", "YAML file with rates for users and key prefixes, and quotas for prefixes; read again when it changes.", static (o, v) => o.LimitsFile = v) with { Since = Setting.OnlyHere },
        Long("memory-limit", Member, 0, "Bytes of memory that the server may use (0 is what the machine or container allows).", static (o, v) => o.MemoryLimitBytes = v) with { Since = Setting.OnlyHere },
        Bool("memory-mlock", Member, false, "Keep the memory of the process in RAM; needs LimitMEMLOCK=infinity or CAP_IPC_LOCK.", static (o, v) => o.MemoryLock = v) with { Since = "3.6" },
    ];

    private static TimeSpan AtLeast(TimeSpan timeout) => timeout > s_shortestRaftTimeout ? timeout : s_shortestRaftTimeout;
}
