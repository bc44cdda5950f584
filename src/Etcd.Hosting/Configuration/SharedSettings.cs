using System.Globalization;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Metrics;
using Etcd.Pki.Pem;
using Etcd.Settings;
using Google.Protobuf;

namespace Etcd.Hosting.Configuration;

/// <summary>The settings that belong to the cluster and not to a machine (docs/members.md#settings).</summary>
internal static class SharedSettings
{
    public const string ArchiveUrl = "archive-url", Key = "encryption-key", RecoveryKey = "encryption-recovery-key";

    private const string FileScheme = "file:";
    private const long DefaultQuota = 2L << 30;

    /// <summary>A new member takes these over, if they are set.</summary>
    public static IReadOnlyList<string> Flags { get; } =
    [
        "certificate-lifetime", "max-learners", "auto-promote-learners", "auto-remove-dead-members-after", "hold-cluster-version",
        "heartbeat-interval", "election-timeout", "quota-backend-bytes", "max-request-bytes", "max-txn-ops",
        "auto-compaction-mode", "auto-compaction-retention", "watch-progress-notify-interval", "enable-v2",
        "cipher-suites", "tls-min-version", "tls-max-version", "auth-token-ttl", "bcrypt-cost",
        "audit-log-mode", "audit-log-maxsize", "audit-log-maxbackup", "audit-log-maxage",
        ArchiveUrl, "archive-retention", "archive-base-interval", "archive-proof-interval", Key, RecoveryKey,
    ];

    /// <summary>These name files without secrets, of which a new member gets copies.</summary>
    public static IReadOnlyList<string> FileFlags { get; } =
        [RecoveryKey, "client-crl-file", "peer-crl-file", "audit-policy-file", "limits-file"];

    /// <exception cref="IOException">A file cannot be read.</exception>
    public static ClusterSettings Read(ServerOptions options)
    {
        var shared = new ClusterSettings();
        foreach (string flag in Flags.Where(flag => options.Given.GetValueOrDefault(flag, "").Length > 0))
            shared.Flags[flag] = options.Given[flag];
        // An adopted cluster has Go's defaults, which those of `etcd init` must not replace.
        shared.Flags.TryAdd("auto-compaction-retention", "0");
        // Unset, it is closed while only v3 has authentication, and "true" would open it.
        shared.Flags.TryAdd("enable-v2", options.EnableV2 ? "" : "false");
        if (options.EncryptionKey.Length > 0)
            shared.Flags[Key] = KeySources.OfProcess.WithoutRecoveryKeys(options.EncryptionKey);
        foreach (string flag in FileFlags)
        {
            if (options.Given.GetValueOrDefault(flag) is { Length: > 0 } value && PathIn(flag, value) is { } path)
                shared.Files[flag] = WithoutPrivateKeys(File.ReadAllBytes(path));
        }
        foreach (string name in ServiceVariables.Addresses)
        {
            if (Environment.GetEnvironmentVariable(name) is { Length: > 0 } value)
                shared.Variables[name] = value;
        }
        return shared;
    }

    /// <summary>The value of one of <see cref="FileFlags"/>.</summary>
    public static string ValueFor(string flag, string path) => flag == RecoveryKey ? FileScheme + path : path;

    /// <summary>Shows those in which members must not differ, for doctor. Anybody may read them.</summary>
    public static void Measure(MetricRegistry registry, ServerOptions options)
    {
        string[][] rows =
        [
            ["heartbeat-interval", Number(options.HeartbeatInterval.TotalMilliseconds)],
            ["election-timeout", Number(options.ElectionTimeout.TotalMilliseconds)],
            ["quota-backend-bytes", Number(options.QuotaBackendBytes == 0 ? DefaultQuota : options.QuotaBackendBytes)],
            ["max-request-bytes", Number(options.MaxRequestBytes)],
            ["max-txn-ops", Number(options.Api.MaxTxnOps)],
            ["max-learners", Number(options.MaxLearners)],
            ["auto-compaction-retention", options.Member.AutoCompactionRevisions is > 0 and var revisions
                ? $"{Number(revisions)} revisions"
                : GoDuration.Format(options.Member.AutoCompactionPeriod)],
            ["auto-promote-learners", options.Member.Autopilot.PromotesLearners ? "true" : "false"],
            ["auto-remove-dead-members-after", GoDuration.Format(options.Member.Autopilot.RemovesDeadAfter)],
            ["ca-dir", Presence(options.CaDir)],
            [RecoveryKey, Presence(options.EncryptionRecoveryKey)],
        ];
        registry.AddSampledInfo(
            "etcd_server_shared_setting_info", "Settings that must be the same on all members.", ["flag", "value"], () => rows);

        static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);
        static string Presence(string value) => value.Length > 0 ? "set" : "not set";
    }

    /// <summary>A revocation list may share its file with the key that signs it.</summary>
    private static ByteString WithoutPrivateKeys(byte[] content) =>
        TextFile.DecodePem(content) is var text && text.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
            ? ByteString.CopyFromUtf8(string.Concat(PemBlock.ReadAll(text)
                .Where(static block => !block.Label.Contains("PRIVATE", StringComparison.Ordinal))
                .Select(static block => PemBlock.Write(block.Label, block.Bytes))))
            : ByteString.CopyFrom(content);

    /// <returns>Null for a credential of systemd, which each machine gets in its own way.</returns>
    private static string? PathIn(string flag, string value) => flag != RecoveryKey ? value
        : value.Trim()[FileScheme.Length..] is not ['$' or '%', ..] and var path ? path
        : null;
}
