using System.Globalization;
using System.Text;
using Etcd.Foundation;
using Etcd.Foundation.Metrics;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Configuration;

/// <summary>The settings in which members must not differ, as a metric for doctor. It is public, so it has no names or paths.</summary>
internal static class ComparedSettings
{
    private const long DefaultQuota = 2L << 30;
    private const string NotSet = "not set", LimitsFlag = "limits-file";

    private static readonly string[] s_byValue =
    [
        "watch-progress-notify-interval", "max-concurrent-streams", "grpc-keepalive-min-time", "auth-token-ttl", "tls-min-version",
        "tls-max-version", "audit-log-mode", "strict-reconfig-check", "hold-cluster-version", "auth-legacy-clients", "serve-before-ready",
        "max-cluster-version",
    ];

    private static readonly string[] s_byHash =
        ["cipher-suites", "cors", "client-cert-allowed-cn", "client-cert-allowed-hostname", "standby-learners"];

    /// <param name="tokens">Which tokens the member accepts.</param>
    /// <param name="limits">Null without <c>--limits-file</c>.</param>
    public static void Measure(MetricRegistry registry, ServerOptions options, string tokens, LimitsFile? limits)
    {
        string[][] rows =
        [
            ["heartbeat-interval", Number(options.Member.HeartbeatInterval.TotalMilliseconds)],
            ["election-timeout", Number(options.ElectionTimeout.TotalMilliseconds)],
            ["quota-backend-bytes",
                Number(options.Member.Backend.QuotaBackendBytes == 0 ? DefaultQuota : options.Member.Backend.QuotaBackendBytes)],
            ["max-request-bytes", Number(options.MaxRequestBytes)],
            ["max-txn-ops", Number(options.Api.MaxTxnOps)],
            ["max-learners", Number(options.Member.MaxLearners)],
            ["auto-compaction-retention", options.Member.AutoCompactionRevisions is > 0 and var revisions
                ? $"{Number(revisions)} revisions"
                : GoDuration.Format(options.Member.AutoCompactionPeriod)],
            ["auto-promote-learners", options.Member.Autopilot.PromotesLearners ? "true" : "false"],
            ["auto-remove-dead-members-after", GoDuration.Format(options.Member.Autopilot.RemovesDeadAfter)],
            ["ca-dir", Presence(options.CaDir)],
            [SharedMetricsUrls.Flag, options.ListenMetricsUrls.Count > 0 ? "set" : NotSet],
            ["auth-token", tokens],
            ["enable-v2", options.Api.EnableV2 ? "true" : "false"],
            ["enable-grpc-gateway", options.Api.EnableGateway ? "true" : "false"],
            ["client-cert-auth", options.ClientTls.Settings.ClientCertAuth ? "true" : "false"],
            .. s_byValue.Select(flag => new[] { flag, ValueOf(flag, options) }),
            .. s_byHash.Select(flag => new[] { flag, HashOf(ValueOf(flag, options)) }),
            .. SharedSettings.FileFlags.Except([LimitsFlag]).Select(flag => new[] { flag, Presence(ValueOf(flag, options)) }),
        ];
        registry.AddSampledInfo(
            "etcd_server_shared_setting_info", "Settings that must be the same on all members.", ["flag", "value"],
            () => rows.Append([LimitsFlag, DescribeLimits(limits)]));
    }

    /// <summary>Rates may differ on purpose, because each member counts its own clients.</summary>
    private static string DescribeLimits(LimitsFile? limits) => limits?.Quotas switch
    {
        null => NotSet,
        [] => "set",
        var quotas => HashOf(string.Join(',', quotas.Select(static one => $"{one.Prefix} {one.Bytes} {one.Keys}"))),
    };

    /// <summary>In one spelling, whether it comes from a flag, a config file or the default.</summary>
    private static string ValueOf(string flag, ServerOptions options)
    {
        Setting setting = FlagTable.Find(flag)!;
        string text = options.Given.GetValueOrDefault(flag) is { Length: > 0 } given ? given : setting.Default;
        return setting.Kind switch
        {
            SettingKind.Bool => FlagValues.ParseBool(text) == true ? "true" : "false",
            SettingKind.Duration when GoDuration.TryParse(text, out TimeSpan time) => GoDuration.Format(time),
            _ => text.Length > 0 ? text : NotSet,
        };
    }

    private static string HashOf(string list)
    {
        string sorted = string.Join(',', list.Split(',', StringSplitOptions.TrimEntries).Order(StringComparer.Ordinal));
        return list is NotSet or "*" ? list : $"list {Crc32C.Compute(Encoding.UTF8.GetBytes(sorted)):x8}";
    }

    private static string Number(double value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Presence(string value) => value is "" or NotSet ? NotSet : "set";
}
