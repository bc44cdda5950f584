using System.Net;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Tests.Joining;

public sealed class SharedSettingsTests
{
    /// <summary>The flags that belong to one machine: its identity, addresses, files, resources, logs, and how it starts. A flag that
    /// clients depend on, or by which a leader acts, goes into <see cref="SharedSettings"/> instead.</summary>
    private static readonly string[] s_local =
    [
        "config-file", "name", "data-dir", "wal-dir", "snapshot-count", "snapshot-catchup-entries", "initial-election-tick-advance",
        "listen-peer-urls", "listen-client-urls", "listen-client-http-urls", "max-snapshots", "max-wals",
        "backend-batch-interval", "backend-batch-limit", "backend-bbolt-freelist-type", "bootstrap-defrag-threshold-megabytes",
        "socket-reuse-port", "socket-reuse-address", "raft-read-timeout", "raft-write-timeout", "memory-limit", "memory-mlock",
        "initial-advertise-peer-urls", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "advertise-client-urls",
        "next-cluster-version-compatible", "downgrade-check-time", "statefulset", "statefulset-restore-from", "statefulset-restore-at",
        "statefulset-restore-copy",
        "statefulset-restore-rev", "statefulset-restore-timeline", "discovery", "discovery-fallback", "discovery-proxy", "discovery-srv",
        "statefulset-separate-copy", "statefulset-password-urls", "moved-from", "leader-priority", "statefulset-restore-discard",
        "discovery-srv-name", "discovery-endpoints", "discovery-token", "discovery-dial-timeout", "discovery-request-timeout",
        "discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-insecure-transport", "discovery-insecure-skip-tls-verify",
        "discovery-cert", "discovery-key", "discovery-cacert", "discovery-user", "discovery-password", "compaction-batch-limit",
        "compaction-sleep-interval", "checksums", "scrub-interval", "disk-reserve", "initial-corrupt-check", "feature-gates",
        "archive-take-over", "cert-file", "key-file", "client-cert-auth", "client-cert-file", "client-key-file", "trusted-ca-file",
        "auto-tls", "peer-cert-file", "peer-key-file", "peer-client-cert-auth", "peer-client-cert-file", "peer-client-key-file",
        "peer-trusted-ca-file", "peer-auto-tls", "self-signed-cert-validity", "self-signed-cert-renewal", "trusted-ca-reload", "ca-dir",
        "managed-dir", "other-names", "audit-log-path", "audit-signing-key-file", "logger", "log-outputs", "log-level", "log-format",
        "enable-log-rotation", "log-rotation-config-json", "warning-apply-duration", "warning-unary-request-duration", "enable-pprof",
        "enable-distributed-tracing", "distributed-tracing-address", "distributed-tracing-service-name",
        "distributed-tracing-instance-id", "distributed-tracing-sampling-rate", "experimental-enable-v2v3", "proxy", "proxy-failure-wait",
        "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout", "proxy-read-timeout", "force-new-cluster",
        "unsafe-no-fsync", "key-password-file",
    ];

    [Fact]
    public void EveryFlag_IsEitherSharedOrLocal() => Assert.Equal(
        FlagTable.All.Select(static flag => flag.Name).Order(StringComparer.Ordinal),
        SharedSettings.Flags.Union(SharedSettings.FileFlags).Concat(SharedSettings.ManualFlags).Concat(s_local)
            .Append(SharedMetricsUrls.Flag).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("http://10.0.0.1:2381", "10.0.0.2", "http://10.0.0.2:2381", "")]
    [InlineData("https://10.0.0.1:80", "fd00::2", "https://[fd00::2]:80", "")]
    [InlineData("http://localhost:2381", "10.0.0.2", "http://127.0.0.1:2381", "")]
    [InlineData("http://127.0.0.1:2381", "127.0.0.2", "http://127.0.0.2:2381", "")]
    [InlineData("http://[::]:2381", "b.test", "http://[::]:2381", "")]
    [InlineData("unix://metrics:0", "10.0.0.2", "", "")]
    [InlineData("http://127.0.0.1:2381,http://10.9.0.1:2381", "10.0.0.2", "http://127.0.0.1:2381", "is unknown")]
    [InlineData("http://10.0.0.1:2381", "b.test", "", "is unknown")]
    [InlineData("http://0.0.0.0:9100", "10.0.0.2", "", "in use")]
    public void MetricsUrls_OfANewMember_ReachNoFurtherThanTheOldMembers(string old, string address, string expected, string warning)
    {
        string[] flags = [$"--listen-metrics-urls={old}", "--advertise-client-urls=https://10.0.0.1:2379"];
        ServerOptions options = CommandLine.Parse(flags, new Dictionary<string, string>()).Options;
        string shared = SharedSettings.Read(options).Flags[SharedMetricsUrls.Key];
        string said = "";

        Assert.Equal(expected, SharedMetricsUrls.Adapt(shared, address, [new(IPAddress.Loopback, 9100)], reason => said += reason));

        Assert.Equal(warning.Length == 0, said.Length == 0);
        Assert.Contains(warning, said, StringComparison.Ordinal);
    }
}
