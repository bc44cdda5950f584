using Etcd.Audit.Writing;
using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>The audit log. Names and units are those of Kubernetes' API server.</summary>
internal static class AuditFlags
{
    private const string Audit = FlagSections.Audit;

    public static IReadOnlyList<Setting> All { get; } =
    [
        .. new[]
        {
            Text("audit-log-path", Audit, "",
                "Record who did what in this file, one JSON line for each call; '-' is standard output.",
                static (o, v) => o.Member.Audit.Path = v),
            Text("audit-policy-file", Audit, "",
                "YAML file with rules for what is recorded. Without one: all changes and all rejections.",
                static (o, v) => o.AuditPolicyFile = v),
            OneOf("audit-log-mode", Audit, AuditOptions.ModeNames,
                "'batch' never delays a request, 'blocking' syncs its intent first, 'blocking-strict' also rejects it if that fails.",
                static (o, v) => o.Member.Audit.Mode = (AuditMode)AuditOptions.ModeNames.ToList().IndexOf(v)),
            Integer("audit-log-maxsize", Audit, 100,
                "Megabytes at which the audit log is rotated (0 is never).",
                static (o, v) => o.Member.Audit.MaxBytes = (long)v << 20),
            Integer("audit-log-maxbackup", Audit, 0,
                "Rotated audit logs to keep (0 keeps all).",
                static (o, v) => o.Member.Audit.MaxBackups = v),
            Integer("audit-log-maxage", Audit, 0,
                "Days for which rotated audit logs are kept (0 keeps all).",
                static (o, v) => o.Member.Audit.MaxAgeDays = v),
            Text("audit-signing-key-file", Audit, "",
                "Ed25519 private key in PEM that signs the audit log. Without one, the member keeps its own in the data directory.",
                static (o, v) => o.Member.Audit.SigningKeyFile = v),
            Bool("audit-log-plain-names", Audit, false,
                "With --seal-keys, write the names of keys and users to the audit log in plain text, as a log shipper needs them.",
                static (o, v) => o.Member.Audit.KeepsNamesPlain = v),
        }.Select(static flag => flag with { Since = Setting.OnlyHere }),
    ];

    /// <returns>Why the server must not start, or null.</returns>
    public static string? Check(ServerOptions options, List<Notice> notices)
    {
        AuditOptions audit = options.Member.Audit;
        if (audit.Path.Length == 0)
        {
            if (audit.Mode == AuditMode.BlockingStrict)
                return "--audit-log-mode=blocking-strict needs --audit-log-path";
            if (All.Skip(1).FirstOrDefault(flag => options.Explicit.Contains(flag.Name)) is { } idle)
                notices.Add(Notice.Warn($"--{idle.Name} has no effect without --audit-log-path: nothing is recorded"));
            return null;
        }
        if (audit.MaxBytes < 0 || audit.MaxBackups < 0 || audit.MaxAgeDays < 0)
            return "--audit-log-maxsize, --audit-log-maxbackup and --audit-log-maxage must not be negative";
        if (audit.Path.StartsWith("/dev/", StringComparison.Ordinal) && !audit.Path.StartsWith("/dev/shm/", StringComparison.Ordinal))
            return $"--audit-log-path {audit.Path} is not a regular file; for standard output write --audit-log-path=-";
        if (audit is { Path: not AuditOptions.StandardOutput, MaxBackups: 0, MaxAgeDays: 0, MaxBytes: > 0 })
            notices.Add(Notice.Warn(
                "old audit logs are never deleted; set --audit-log-maxbackup or --audit-log-maxage to bound their size"));
        return null;
    }
}
