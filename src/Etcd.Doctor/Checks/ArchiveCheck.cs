using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Checks;

/// <summary>Whether the continuous backup works. A cluster need not have one.</summary>
internal static class ArchiveCheck
{
    private const string Name = "archive", Info = "etcd_archive_info";
    private const double LongestLagSeconds = 60;

    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures cures)
    {
        MemberFacts[] archiving = [.. facts.Answering.Where(static member => member.Metrics.All(Info).Count > 0)];
        if (Where(static member => member.Metrics.Sum("etcd_archive_failing_jobs") > 0) is [_, ..] failing)
        {
            // If one member keeps up, the archive loses nothing. One failed request is not worth a finding.
            bool loses = archiving.All(Lags);
            string problem = $"the archive fails on {Names(failing)}{(loses ? ", and new writes cannot be restored" : "")}";
            yield return About(failing, loses ? Severity.Error : Severity.Warning, problem) with { MayPass = !loses };
        }
        else if (Where(Lags) is [_, ..] lagging)
        {
            double seconds = Math.Min(lagging.Min(LagOf), int.MaxValue);
            string problem = $"the archive lags on {Names(lagging)}: new writes cannot be restored yet";
            yield return About(lagging, Severity.Warning, problem) with { Since = facts.AskedAt.AddSeconds(-seconds) };
        }
        if (Where(static member => member.Metrics.Sum("etcd_archive_last_proof_failed") > 0) is [_, ..] disproved)
            yield return About(disproved, Severity.Error, "the archive's last proof failed: a restore may not give the cluster's data");
        else if (Where(static member => member.Metrics.Sum("etcd_archive_proof_overdue") > 0) is [_, ..] unproved)
            yield return About(unproved, Severity.Warning, "the archive's proof is overdue");
        MemberFacts[][] byUrl = [.. archiving.GroupBy(static member => member.Metrics.Label(Info, "url_hash"), StringComparer.Ordinal)
            .Select(static same => same.ToArray()).OrderBy(static same => same.Length)];
        if (byUrl.Length > 1)
        {
            yield return About(
                byUrl[0], Severity.Warning, $"{Names(byUrl[0])} and {Names(byUrl[1])} differ in --archive-url; give all members the same");
        }

        MemberFacts[] Where(Func<MemberFacts, bool> holds) => [.. archiving.Where(holds)];

        // Only root is told the cause and its fix, and metrics are public.
        Finding About(MemberFacts[] members, Severity severity, string what) => new(Name, severity, what)
        {
            Member = members is [var only] ? only.Title : "",
            Cure = cures.At(members[0], "archive", "status"),
        };
    }

    private static double LagOf(MemberFacts member) => member.Metrics.Sum("etcd_archive_lag_seconds");

    private static bool Lags(MemberFacts member) => LagOf(member) >= LongestLagSeconds;

    private static string Names(MemberFacts[] members) => (members.Length == 1 ? "member " : "members ")
        + string.Join(", ", members.Select(static member => member.Title).Order(StringComparer.Ordinal));
}
