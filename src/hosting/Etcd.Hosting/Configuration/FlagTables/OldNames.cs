using Etcd.Foundation.Logging;
using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Flags of older releases of Go's etcd. Its current release rejects most of them, and silently ignores their variables. Here they
/// work, and the log says what to write instead.</summary>
internal static class OldNames
{
    private const string Old = FlagSections.Old;

    /// <summary>Other names of present flags: old name, present name, first and last release.</summary>
    private static readonly (string Name, string Present, string Since, string Until)[] s_renamed =
    [
        ("experimental-backend-bbolt-freelist-type", "backend-bbolt-freelist-type", "3.4", "3.4"),
        ("experimental-initial-corrupt-check", "initial-corrupt-check", "", "3.6"),
        ("experimental-corrupt-check-time", "corrupt-check-time", "", "3.6"),
        ("experimental-compact-hash-check-enabled", "compact-hash-check", "3.5", "3.6"),
        ("experimental-compact-hash-check-time", "compact-hash-check-time", "3.5", "3.6"),
        ("experimental-compaction-batch-limit", "compaction-batch-limit", "3.4", "3.6"),
        ("experimental-compaction-sleep-interval", "compaction-sleep-interval", "3.5", "3.6"),
        ("experimental-watch-progress-notify-interval", "watch-progress-notify-interval", "3.4", "3.6"),
        ("experimental-warning-apply-duration", "warning-apply-duration", "3.4", "3.6"),
        ("experimental-warning-unary-request-duration", "warning-unary-request-duration", "3.5", "3.6"),
        ("experimental-snapshot-catchup-entries", "snapshot-catchup-entries", "3.5", "3.6"),
        ("experimental-snapshot-catch-up-entries", "snapshot-catchup-entries", "3.5", "3.5"), // So spelt in 3.5's config file.
        ("experimental-max-learners", "max-learners", "3.6", "3.6"),
        ("experimental-peer-skip-client-san-verification", "peer-skip-client-san-verification", "3.4", "3.6"),
        ("experimental-bootstrap-defrag-threshold-megabytes", "bootstrap-defrag-threshold-megabytes", "3.5", "3.6"),
        ("experimental-downgrade-check-time", "downgrade-check-time", "3.5", "3.6"),
        ("experimental-memory-mlock", "memory-mlock", "3.5", "3.6"),
        ("experimental-enable-distributed-tracing", "enable-distributed-tracing", "3.5", "3.6"),
        ("experimental-distributed-tracing-address", "distributed-tracing-address", "3.5", "3.6"),
        ("experimental-distributed-tracing-service-name", "distributed-tracing-service-name", "3.5", "3.6"),
        ("experimental-distributed-tracing-instance-id", "distributed-tracing-instance-id", "3.5", "3.6"),
        ("experimental-distributed-tracing-sampling-rate", "distributed-tracing-sampling-rate", "3.5", "3.6"),
        ("log-output", "log-outputs", "", "3.4"),
    ];

    /// <summary>Flags that became feature gates: old name, gate, first release.</summary>
    private static readonly (string Name, string Gate, string Since)[] s_gates =
    [
        ("experimental-enable-lease-checkpoint", "LeaseCheckpoint", "3.4"),
        ("experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist", "3.4"),
        ("experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag", "3.5"),
        ("experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer", "3.5"),
    ];

    /// <summary>Of etcd 0.4; up to 3.4 they were taken and ignored.</summary>
    private static readonly string[] s_ancient =
    [
        "cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force", "max-result-buffer", "max-retry-attempts",
        "peer-heartbeat-interval", "peer-election-timeout", "retry-interval", "snapshot", "v", "vv",
    ];

    private static readonly Setting[] s_own =
    [
        CaFile("ca-file", "--trusted-ca-file with --client-cert-auth", static o => o.ClientTls),
        CaFile("peer-ca-file", "--peer-trusted-ca-file with --peer-client-cert-auth", static o => o.PeerTls),
        Bool("debug", Old, false, "Log at level debug.", static (o, v) => o.LogLevel = v ? LogLevel.Debug : o.LogLevel) with { Until = "3.4", Replacement = "--log-level=debug" },
        Text("log-package-levels", Old, "", "Log levels of single packages.", Nowhere) with { Until = "3.4", NoEffect = "there is one level for all: --log-level" },
    ];

    /// <param name="present">The flags that the renamed ones stand for.</param>
    public static IEnumerable<Setting> Of(IReadOnlyList<Setting> present)
    {
        var byName = present.ToDictionary(static flag => flag.Name, StringComparer.Ordinal);
        return
        [
            .. s_own,
            .. s_renamed.Select(row => Renamed(byName[row.Present], row.Name, row.Since, row.Until)),
            .. s_gates.Select(static row => Gate(row.Name, row.Gate, row.Since)),
            .. s_ancient.Select(Ancient),
        ];
    }

    /// <summary>Compat: it takes any value, and none.</summary>
    private static Setting Ancient(string name) => new(name, Old, SettingKind.Bool, "false", "Of etcd 0.4.", static (_, _) => null)
    {
        Until = "3.4",
        NoEffect = "no longer supported - ignoring",
    };

    private static Setting Renamed(Setting present, string name, string since, string until) =>
        new(name, Old, present.Kind, present.Default, "", present.Set)
        {
            Words = present.Words,
            Replacement = "--" + present.Name,
            Twin = present.Name,
            NoEffect = present.NoEffect,
            Since = since,
            Until = until,
        };

    private static Setting Gate(string name, string gate, string since) =>
        new(name, Old, SettingKind.Bool, FeatureGates.IsOn(gate) ? "true" : "false", "", (options, text) => ParseBool(text) is null ? "parse error" : FeatureGates.Set(options, $"{gate}={text}"))
        {
            Replacement = $"--feature-gates={gate}=true",
            NoEffect = FeatureGates.WhyFixed(gate),
            Since = since,
            Until = "3.6",
        };

    /// <summary>Up to etcd 3.3 this flag named the CA and demanded client certificates at once. Later ones die on the flag and ignore the
    /// variable, which leaves a server open that its operator believes closed.</summary>
    private static Setting CaFile(string name, string replacement, Func<ServerOptions, TransportSecurity> side)
    {
        Setting flag = Text(name, Old, "", "CA bundle that client certificates must be signed by; demands them.", (options, path) =>
        {
            side(options).Settings.TrustedCaFile = path;
            side(options).Settings.ClientCertAuth = path.Length > 0;
        });
        return flag with { Replacement = replacement, Until = "3.3" };
    }
}
