using System.Globalization;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Checks;

/// <summary>Whether all members write one archive. Each reports its own problems with it, and a cluster need not have one.</summary>
internal static class ArchiveCheck
{
    private const string Name = "archive", Info = "etcd_archive_info";

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        MemberFacts[] archiving = [.. facts.Answering.Where(static member => member.Metrics.All(Info).Count > 0)];
        if (archiving.Length == 0)
            yield break;
        if (GroupBy(archiving, static metrics => metrics.Label(Info, "url_hash")) is [var few, var others, ..])
        {
            yield return About(few, $"{Names(few)} and {Names(others)} differ in --archive-url; give all members the same");
        }
        else if (GroupBy(archiving, static metrics => metrics.Label("etcd_archive_timeline_info", "id")) is [var apart, var rest, ..])
        {
            string what = $"{Names(apart)} and {Names(rest)} see different archives at one URL; it must be one shared folder or bucket";
            yield return About(apart, what) with { MayPass = true };
        }
        if (GroupBy(archiving, RetentionOf) is [var odd, var usual, ..])
        {
            yield return About(odd, $"{Names(odd)} and {Names(usual)} differ in --archive-retention, "
                + "and the longest one counts; give all members the same");
        }
        if (facts.Answering.Where(static member => member.ReportsHealth).Except(archiving).ToArray() is [_, ..] without)
        {
            string what =
                $"--archive-url is not set on {Names(without)}, so the backup stops with {Names(archiving)}; give all members the same";
            yield return About(without, what) with { Command = commands.At(archiving[0], "archive", "status") };
        }

        Finding About(MemberFacts[] members, string what) => new(Name, Severity.Warning, what)
        {
            Member = members is [var only] ? only.Title : "",
            Command = commands.At(members[0], "archive", "status"),
        };
    }

    /// <summary>Finds the members of a fenced cluster whose program knows no fences.</summary>
    public static IEnumerable<Finding> OfFence(ClusterFacts facts, Commands commands)
    {
        const string Check = "archive-fence";
        if (!facts.Answering.Any(static member => member.Problems.Any(static problem => problem.Check == Check)))
            return [];
        return facts.Answering
            .Where(static member => !member.Metrics.IsEmpty && !member.HasNoData
                && member.Metrics.All("etcd_health_check").All(static sample => sample.Label("check") != Check))
            .Select(member => new Finding(
                Name, Severity.Error, $"member {member.Title} ignores the fence and takes writes: it runs Go's etcd")
            {
                Member = member.Title,
                Fix = "stop or upgrade it, and point its clients at the restored cluster",
                Command = commands.At(member, "endpoint", "status"),
            });
    }

    /// <summary>A member that has not seen the archive grow, as when its disk hangs, reports a lag that only it has.</summary>
    public static HealthProblem Correct(HealthProblem problem, MemberFacts member, ClusterFacts facts)
    {
        const string Newest = "etcd_archive_newest_recoverable_timestamp_seconds";
        bool isOutdated = problem.Summary == "has an archive that lags" && facts.Answering.Any(other =>
            other.Metrics.Sum(Newest) > member.Metrics.Sum(Newest) && other.Metrics.Sum("etcd_archive_lag_seconds") < 60);
        return !isOutdated ? problem : new HealthProblem(problem.Level, "does not follow the archive, which other members keep current")
        {
            Fix = "check the disk of its data directory, and that it reaches the archive",
        };
    }

    private static string? RetentionOf(MetricSamples metrics) =>
        metrics.All("etcd_archive_retention_seconds") is [var only] ? only.Value.ToString(CultureInfo.InvariantCulture) : null;

    /// <returns>The smallest group first.</returns>
    private static MemberFacts[][] GroupBy(MemberFacts[] members, Func<MetricSamples, string?> setting) =>
    [
        .. members.GroupBy(member => setting(member.Metrics), StringComparer.Ordinal)
            .Where(static same => !string.IsNullOrEmpty(same.Key)).Select(static same => same.ToArray())
            .OrderBy(static same => same.Length),
    ];

    private static string Names(MemberFacts[] members) => (members.Length == 1 ? "member " : "members ")
        + string.Join(", ", members.Select(static member => member.Title).Order(StringComparer.Ordinal));
}
