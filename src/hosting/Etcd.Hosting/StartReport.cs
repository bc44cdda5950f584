using System.Globalization;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Server;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

/// <summary>The line with which a member's log begins: what it was started with, under etcd's names.</summary>
internal static class StartReport
{
    public static void Write(ServerOptions options, MemberOptions member, Logger log)
    {
        bool isInitialized = Preflight.HasBegun(RealFileSystem.Instance, member);
        log.For("hosting").Info(
            "starting an etcd server",
            ("etcd-version", MemberOptions.ServerVersion),
            ("git-sha", BuildInfo.Commit ?? "Not provided"),
            ("go-version", $"none, .NET {Environment.Version}"),
            ("max-cpu-available", Environment.ProcessorCount),
            ("member-initialized", isInitialized),
            ("name", options.Member.Name),
            ("data-dir", options.Member.DataDirectory),
            ("wal-dir", options.Member.WalDirectory),
            ("wal-dir-dedicated", options.Member.WalDirectory),
            ("member-dir", member.MemberDirectory),
            ("force-new-cluster", member.ForceNewCluster),
            ("heartbeat-interval", options.Member.HeartbeatInterval),
            ("election-timeout", options.ElectionTimeout),
            ("initial-election-tick-advance", options.Member.InitialElectionTickAdvance),
            ("snapshot-count", options.Member.SnapshotCount),
            ("max-wals", options.Member.MaxWalFiles),
            ("max-snapshots", options.Member.MaxSnapshotFiles),
            ("snapshot-catchup-entries", options.Member.SnapshotCatchUpEntries),
            ("initial-advertise-peer-urls", Print(options.InitialAdvertisePeerUrls)),
            ("listen-peer-urls", Print(options.ListenPeerUrls)),
            ("advertise-client-urls", Print(options.AdvertiseClientUrls)),
            ("listen-client-urls", Print(options.ListenClientUrls)),
            ("listen-metrics-urls", Print(options.ListenMetricsUrls)),
            ("cors", options.Cors.Order(StringComparer.Ordinal)),
            ("host-whitelist", options.HostWhitelist.Order(StringComparer.Ordinal)),
            // Compat: of an initialized member these are empty, since it does not read them.
            ("initial-cluster", isInitialized ? "" : member.InitialCluster),
            ("initial-cluster-state", member.JoinExisting ? "existing" : "new"),
            ("initial-cluster-token", isInitialized ? "" : options.Member.InitialClusterToken),
            ("quota-backend-bytes", member.Backend.EffectiveQuotaBytes),
            ("max-request-bytes", options.MaxRequestBytes),
            ("max-concurrent-streams", options.Grpc.MaxConcurrentStreams),
            ("pre-vote", options.Member.PreVote),
            ("initial-corrupt-check", options.Member.InitialCorruptCheck),
            ("corrupt-check-time-interval", options.Member.CorruptCheckInterval),
            ("compact-check-time-interval", options.CompactHashCheckTime),
            ("auto-compaction-mode", options.AutoCompactionMode),
            ("auto-compaction-retention", member.AutoCompactionRevisions > 0 ? member.AutoCompactionRevisions.ToString(CultureInfo.InvariantCulture) : member.AutoCompactionPeriod),
            ("max-learners", options.Member.MaxLearners),
            ("v2-deprecation", options.V2Deprecation));
        if (!Os.IsLinux)
            log.For("hosting").Warn("this system is supported only for development; run production servers on Linux", ("go-os", Os.Name));
    }

    private static IEnumerable<string> Print(IEnumerable<Uri> urls) => urls.Select(EndpointUrls.Print);
}
