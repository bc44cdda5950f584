using Etcd.Foundation.Health;

namespace Etcd.Audit.Writing;

/// <summary>Declares what can go wrong with an audit log (docs/secure/audit.md#monitoring).</summary>
public static class AuditHealth
{
    public static void Declare(HealthChecks checks, AuditLog log)
    {
        bool isStrict = log.Mode == AuditMode.BlockingStrict;
        Add("audit-log", isStrict ? HealthRisk.Service : HealthRisk.Security, Severity.Error, static status => status.Problem,
            isStrict ? "cannot write its audit log, and rejects requests that need a line" : "cannot write its audit log",
            "free space, repair the disk, or let the server's user write there; the member tries again every second");
        Add("audit-lost-lines", HealthRisk.Security, Severity.Warning,
            static status => status.HasLostRecently ? $"up to {status.LostLines} lines since its start" : null,
            "has lost audit lines in the last hour",
            "unless it had crashed, give the log a disk that keeps up; --audit-log-mode=blocking-strict rejects what it cannot record");
        Add("audit-rotation", HealthRisk.Service, Severity.Warning, static status => status.RotationProblem,
            "cannot rotate its audit log or delete old ones, so they grow without limit",
            "mount the log's folder instead of the file, and let the member write to it; "
            + "for a file that is append-only or rotated by another program, set --audit-log-maxsize=0");
        Add("audit-file-rights", HealthRisk.Security, Severity.Warning, static status => status.RightsProblem,
            "could not give its new audit file the owner or group of the last, which may lock out a log shipper",
            "make the member's user the file's owner and a member of its group, set group and mode again, and restart the member");
        Add("audit-checkpoint", HealthRisk.Security, Severity.Warning, static status => status.CheckpointProblem,
            "cannot save its audit checkpoint in the data directory",
            "free space there, and let the member write to that folder", log.StateFolder);

        void Add(
            string name, HealthRisk risk, Severity level, Func<AuditStatus, string?> causeOf, string summary, string fix,
            string? path = null) =>
            checks.Add(name, risk, () => log.Status is var status && causeOf(status) is { } cause
                ? [new HealthProblem(level, summary) { Cause = $"{path ?? status.Path}: {cause}", Fix = fix }]
                : []);
    }
}
