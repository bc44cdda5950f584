using Etcd.Cryptography;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Settings;
using Google.Protobuf;

namespace Etcd.Hosting.Configuration;

/// <summary>The settings that belong to the cluster and not to a machine (docs/operate/members.md#settings).</summary>
internal static class SharedSettings
{
    public const string ArchiveUrl = "archive-url", Key = "encryption-key", RecoveryKey = "encryption-recovery-key";

    public const string ClusterName = "cluster-name", SealKeys = "seal-keys";

    // Stored by sharp.7: this prefix in the settings of archives, so its spelling must stay.
    /// <summary>Precedes one of <see cref="ManualFlags"/> in a cluster's settings.</summary>
    public const string ManualPrefix = "manual:";

    private const string FileScheme = "file:";

    /// <summary>A new member takes these over, if they are set.</summary>
    public static IReadOnlyList<string> Flags { get; } =
    [
        "certificate-lifetime", "max-learners", "auto-promote-learners", "auto-remove-dead-members-after", "hold-cluster-version",
        "max-cluster-version",
        "heartbeat-interval", "election-timeout", "quota-backend-bytes", "max-request-bytes", "max-txn-ops",
        "auto-compaction-mode", "auto-compaction-retention", "watch-progress-notify-interval", "enable-v2",
        "cipher-suites", "tls-min-version", "tls-max-version", "auth-token-ttl", "bcrypt-cost",
        "audit-log-mode", "audit-log-maxsize", "audit-log-maxbackup", "audit-log-maxage", "audit-log-plain-names",
        "enable-grpc-gateway", "enable-console", "cors", "client-cert-allowed-cn", "client-cert-allowed-hostname", "v2-deprecation",
        "max-concurrent-streams", "grpc-keepalive-min-time", "grpc-keepalive-interval", "grpc-keepalive-timeout", "metrics",
        "pre-vote", "strict-reconfig-check", "transfer-leadership-on-slow-disk", "catch-up-from-disk", "wait-for-slow-followers",
        "serve-ahead-of-disk", "choose-leader", "standby-learners", ClusterName,
        "elect-on-leader-exit", "wait-for-next-leader", "auto-defrag", "auto-disarm-nospace", "auto-repair",
        "corrupt-check-time", "compact-hash-check", "compact-hash-check-time", "auth-legacy-clients", "serve-before-ready",
        ArchiveUrl, "archive-retention", "archive-base-interval", "archive-proof-interval", Key, RecoveryKey, SealKeys,
    ];

    /// <summary>These name files without secrets, of which a new member gets copies.</summary>
    public static IReadOnlyList<string> FileFlags { get; } =
        [RecoveryKey, "client-crl-file", "peer-crl-file", "audit-policy-file", "limits-file"];

    /// <summary>A new member is told if it lacks one of these. They are not copied, because they name private keys or other machines, or
    /// switch a check off.</summary>
    public static IReadOnlyList<string> ManualFlags { get; } =
        ["auth-token", "host-whitelist", "peer-cert-allowed-cn", "peer-cert-allowed-hostname", "peer-skip-client-san-verification"];

    /// <exception cref="IOException">A file cannot be read.</exception>
    public static ClusterSettings Read(ServerOptions options)
    {
        var shared = new ClusterSettings();
        foreach (string flag in Flags.Where(flag => options.Given.GetValueOrDefault(flag, "").Length > 0))
            shared.Flags[flag] = options.Given[flag];
        foreach (string flag in ManualFlags)
        {
            if (options.Given.GetValueOrDefault(flag) is { Length: > 0 } value && value != FlagTable.Find(flag)!.Default)
                shared.Flags[ManualPrefix + flag] = value;
        }
        shared.Flags[SharedMetricsUrls.Key] = SharedMetricsUrls.Describe(options);
        // An adopted cluster has Go's defaults, which those of `etcd init` must not replace.
        shared.Flags.TryAdd("auto-compaction-retention", "0");
        // Unset, it is closed while only v3 has authentication, and "true" would open it.
        shared.Flags.TryAdd("enable-v2", options.Api.EnableV2 ? "" : "false");
        if (options.EncryptionKey.Length > 0)
            shared.Flags[Key] = KeySources.OfProcess.WithoutRecoveryKeys(options.EncryptionKey);
        foreach (string flag in FileFlags)
        {
            if (options.Given.GetValueOrDefault(flag) is { Length: > 0 } value && PathIn(flag, value) is { } path)
                shared.Files[flag] = WithoutPrivateKeys(InputLimit.Pem.Read(path));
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

    /// <summary>A revocation list may share its file with the key that signs it.</summary>
    private static ByteString WithoutPrivateKeys(byte[] content) =>
        TextFile.DecodePem(content) is var text && text.Contains("PRIVATE KEY-----", StringComparison.Ordinal)
            ? ByteString.CopyFromUtf8(string.Concat(PemItem.ReadAll(text)
                .Where(static block => !block.Label.Contains("PRIVATE", StringComparison.Ordinal))
                .Select(static block => PemItem.Write(block.Label, block.Bytes))))
            : ByteString.CopyFrom(content);

    /// <returns>Null for a credential of systemd, which each machine gets in its own way.</returns>
    private static string? PathIn(string flag, string value) => flag != RecoveryKey ? value
        : value.Trim()[FileScheme.Length..] is not ['$' or '%', ..] and var path ? path
        : null;
}
