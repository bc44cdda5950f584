using Etcd.Doctor.Facts;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Security;
using static Etcd.Doctor.Security.Observation;

namespace Etcd.Doctor.Security.Rules;

/// <summary>What protects the data when it is not on the wire.</summary>
internal static class DataRules
{
    private const string ArchiveUrls = "s3://BUCKET/PREFIX, azblob://CONTAINER/PREFIX, gs://BUCKET/PREFIX or file:///SHARED/FOLDER";
    private const string KeyFile = "/etc/etcd/encryption.key", RecoveryFile = "/etc/etcd/recovery-public.pem";

    public static IEnumerable<Rule> All =>
    [
        new("audit", "An audit log records who does what", [], IsAudited),
        new("encryption", "The data is encrypted on disk", [], IsEncrypted),
        new("recovery-key", "A second key can open the encrypted data", [], HasRecoveryKey),
        StolenDiskRule.Rule,
        new("backup", "Every write is backed up", [], IsBackedUp),
    ];

    private static IReadOnlyList<Observation> IsAudited(Inspection cluster) => cluster.Each(
        report => report.Audit switch
        {
            null when report.Process.IsOutsideLinux => Failed("its system has no audit log", new Fix("run the member on Linux")),
            null => Failed("--audit-log-path is not set", AddAuditLog(report.Process)),
            { Problem.Length: > 0 } audit => Failed(
                $"it cannot write {audit.Path}: {audit.Problem}",
                new Fix("the member's log names the fix") { IsLocal = true, Action = MachineAction.ReadLog }),
            { LostLines: > 0 } audit when !HasStoppedLosingLines(cluster.Facts.Members.First(one => ReferenceEquals(one.Report, report))) =>
                Failed(
                    $"up to {audit.LostLines} lines were lost since its start",
                    new Fix("unless the member had crashed, give the log a disk that keeps up; this passes an hour after the last loss")),
            var audit =>
                Passed($"it writes to {audit.Path} in mode {audit.Mode}, by "
                    + (audit.HasPolicy ? "its own policy, whose rules are not checked" : "the default policy")
                    + (audit.LostLines > 0 ? $"; up to {audit.LostLines} lines were lost more than an hour ago" : "")),
        },
        static member => LackedByGo(member, "audit log"));

    private static bool HasStoppedLosingLines(InspectedMember member) => member.Member.Metrics.All("etcd_health_check")
        .Any(static check => check.Value is 0 && check.Label("check") == "audit-lost-lines");

    private static Fix AddAuditLog(ProcessFacts process) => Fixes.Set(
        process, [new("audit-log-path", "/var/log/etcd/audit.log")], ShellLine.Of($"install -d -m 700 -o {process.User} /var/log/etcd"));

    private static IReadOnlyList<Observation> IsEncrypted(Inspection cluster)
    {
        var wait = new Fix("see what is left", cluster.Commands.Anywhere("encryption", "status"));
        return cluster.Each(
            report => report.Encryption switch
            {
                null => Failed("--encryption-key is not set", AddKey(cluster, report.Process)),
                { Problem.Length: > 0 } broken => Failed(broken.Problem, new Fix(broken.Fix)),
                { PlainFiles: > 0 } => Failed("it is still rewriting files that are not encrypted", wait),
                { ArchiveHasPlainData: true } => Failed("its archive still has data that is not encrypted", wait),
                { ArchiveIsUnread: true } => NotChecked("its files are encrypted, but it has not read its archive yet"),
                var done => Passed($"all its files are encrypted, with a key of the kind \"{done.KeySource}\""),
            },
            static member => LackedByGo(member, "encryption"));
    }

    /// <summary>All members need the same key, so only a sole member can make its own.</summary>
    private static Fix AddKey(Inspection cluster, ProcessFacts process)
    {
        InspectedMember? owner = cluster.Facts.Members.FirstOrDefault(static one => one.Report?.Encryption is not null);
        if (owner is null && AwaitReports(cluster) is { } wait)
            return wait;
        if (owner?.Report!.Encryption.KeySource is [_, ..] and not "file")
            return new Fix($"give it the --encryption-key of {owner.Member.Title}, and access to that key") { Restarts = true };
        bool isAlone = cluster.Facts.Members.Count == 1;
        string[] make = isAlone
            ? [Fixes.MakeFolder, ShellLine.Of($"{{ test -s {KeyFile} || (umask 077 && head -c 32 /dev/urandom >{KeyFile}); }}")]
            : [];
        Fix fix = Fixes.Set(
            process, [new("encryption-key", $"file:{KeyFile}")],
            [.. make, ShellLine.Of($"chown {process.User} {KeyFile}"), ShellLine.Of($"chmod 600 {KeyFile}")]);
        string first = isAlone ? ""
            : owner is not null ? $"copy the key of {owner.Member.Title} to {KeyFile} on this member's machine; "
            : $"copy one key (head -c 32 /dev/urandom) to {KeyFile} on every machine; ";
        return fix with { Advice = $"{first}{fix.Advice}. Keep a copy of the key elsewhere: the data is lost without it" };
    }

    private static IReadOnlyList<Observation> HasRecoveryKey(Inspection cluster) => cluster.Each(report => report.Encryption switch
    {
        null => NotChecked("its data is not encrypted"),
        { RecoveryKeyName: [_, ..] own } when cluster.Facts.Members.Any(
            other => other.Report?.Encryption?.RecoveryKeyName is [_, ..] theirs && theirs != own) => Failed(
            $"its recovery key is {own}, and another member has another",
            new Fix("give all members the same --encryption-recovery-key")),
        { HasRecoveryKey: true } => Passed("--encryption-recovery-key is set"),
        _ => Failed(
            "--encryption-recovery-key is not set, so losing the key loses the data and its backups",
            AddRecoveryKey(cluster, report.Process)),
    });

    /// <summary>A member without a report may already have a key, or run Go's etcd, beside which a member with a key does not
    /// start.</summary>
    private static Fix? AwaitReports(Inspection cluster) => cluster.Facts.Members.FirstOrDefault(static one =>
        one.Report is null && one.Member is { Id: not 0, IsOutOfReach: false, IsUnlisted: false }) is { } unseen
            ? new Fix($"check again when {unseen.Member.Title} runs this server and responds, because all members need the same key")
            : null;

    private static Fix AddRecoveryKey(Inspection cluster, ProcessFacts process)
    {
        Fix fix = Fixes.Set(process, [new("encryption-recovery-key", $"file:{RecoveryFile}")], ShellLine.Of($"chmod 644 {RecoveryFile}"));
        if (cluster.Facts.Members.FirstOrDefault(static one => one.Report?.Encryption is { HasRecoveryKey: true }) is { } owner)
            return fix with { Advice = $"copy the public recovery key of {owner.Member.Title} to {RecoveryFile}, and {fix.Advice}" };
        const string Make = "openssl genrsa -out recovery.pem 4096 && openssl pkey -in recovery.pem -pubout -out recovery-public.pem";
        return AwaitReports(cluster)
            ?? fix with { Advice = $"make a pair elsewhere ({Make}), copy the public key to {RecoveryFile}, and {fix.Advice}" };
    }

    private static Observation? LackedByGo(InspectedMember member, string feature) =>
        member.Member is { IsOurs: false, Version.Length: > 0, Metrics.IsEmpty: false }
            ? Failed($"Go's etcd has no {feature}", new Fix("replace it with this server, as in docs/start/migrating.md"))
            : null;

    private static IReadOnlyList<Observation> IsBackedUp(Inspection cluster) => cluster.Each(member => member.Report switch
    {
        null => NotChecked("it cannot be seen from outside"),
        { Backup: null } report =>
            Failed("--archive-url is not set; snapshots that are saved by other means cannot be seen", Archive(cluster, report)),
        { Backup.Problems: [var problem, ..] } => Failed(problem, ShowArchive(cluster, member)),
        { Backup: { IsRestorable: false } backup } =>
            Failed($"nothing can be restored from {backup.Url} yet", ShowArchive(cluster, member)),
        { Backup.Url: var url } report when IsInDataDirectory(url, report) =>
            Failed($"{url} is in its data directory, and would be lost with it", new Fix($"set --archive-url to {ArchiveUrls}")),
        { Backup.Url: var url } when cluster.Facts.Members.Any(other => other.Report?.Backup?.Url.TrimEnd('/') is { } theirs
            && theirs != url.TrimEnd('/')) => Failed($"it archives to {url}, and another member does not", ShowArchive(cluster, member)),
        { Backup.Url: var url } when url.StartsWith(Uri.UriSchemeFile, StringComparison.Ordinal) =>
            Passed($"it archives to {url}; it cannot see whether that folder would outlive its machine"),
        { Backup.Url: var url } => Passed($"it archives to {url}"),
    });

    private static bool IsInDataDirectory(string url, SecurityFactsResponse report) => report.Files.Any(file =>
        file.Kind == FileFacts.Types.Kind.DataDirectory && url.StartsWith($"file://{file.Path.TrimEnd('/')}/", StringComparison.Ordinal));

    private static Fix ShowArchive(Inspection cluster, InspectedMember member) =>
        new("the archive's status names the fix", cluster.Commands.At(member.Member, "archive", "status"));

    /// <summary>Only the operator knows a place that outlives the machine, so the command stops until a variable names one.</summary>
    private static Fix Archive(Inspection cluster, SecurityFactsResponse report)
    {
        if (cluster.Facts.Members.Select(static member => member.Report?.Backup?.Url).OfType<string>().FirstOrDefault() is { } url)
            return Fixes.Set(report.Process, [new("archive-url", url)]);
        Fix fix = Fixes.Set(report.Process, [new("archive-url", "URL") { ShellValue = $"\"${{URL:?set it to {ArchiveUrls}}}\"" }]);
        return fix with { Advice = $"{fix.Advice}; URL is {ArchiveUrls} (docs/recover/backup.md)" };
    }
}
