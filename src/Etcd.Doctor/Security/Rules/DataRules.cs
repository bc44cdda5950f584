using Etcd.Doctor.Facts;
using Etcd.Protocol.Security;
using static Etcd.Doctor.Security.Observation;

namespace Etcd.Doctor.Security.Rules;

/// <summary>What protects the data when it is not on the wire.</summary>
internal static class DataRules
{
    private const string ArchiveUrls = "s3://BUCKET/PREFIX or file:///SHARED/FOLDER";

    public static IEnumerable<Rule> All =>
    [
        new("backup", "Every write is backed up", [], IsBackedUp),
    ];

    private static IReadOnlyList<Observation> IsBackedUp(Inspection cluster) => cluster.Each(member => member.Report switch
    {
        null => NotChecked("it cannot be seen from outside"),
        { Backup: null } report => Failed("--archive-url is not set; snapshots that are saved by other means cannot be seen", Archive(cluster, report)),
        { Backup.Problems: [var problem, ..] } => Failed(problem, ShowArchive(cluster, member)),
        { Backup: { IsRestorable: false } backup } => Failed($"nothing can be restored from {backup.Url} yet", ShowArchive(cluster, member)),
        { Backup: var backup } => Passed($"it archives to {backup.Url}"),
    });

    private static Fix ShowArchive(Inspection cluster, InspectedMember member) =>
        new("the archive's status names the fix", cluster.Cures.At(member.Member, "archive", "status"));

    /// <summary>Only the operator knows a place that outlives the machine, so the command stops until a variable names one.</summary>
    private static Fix Archive(Inspection cluster, SecurityFactsResponse report) => Fixes.Set(report.Process,
    [
        cluster.Facts.Members.Select(static member => member.Report?.Backup?.Url).OfType<string>().FirstOrDefault() is { } url
            ? new Setting("archive-url", url)
            : new Setting("archive-url", "URL") { ShellValue = $"\"${{URL:?set it to {ArchiveUrls}}}\"" },
    ]);
}
