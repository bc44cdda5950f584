using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Passes on what the members' own health checks have found, so that no feature knows of a problem that doctor does not.</summary>
internal static class ReportedCheck
{
    /// <summary>Doctor judges these itself, also for Go's members, and its advice needs the facts of all members.</summary>
    private static readonly string[] s_judgedHere = [QuorumCheck.Name, "alarms", "disk", "memory"];

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands) => facts.Answering
        .SelectMany(member => member.Problems.Select(reported =>
            (Member: member, reported.Check, Problem: ArchiveCheck.Correct(reported.Problem, member, facts))))
        .Where(static row => !s_judgedHere.Contains(row.Check) && !DiskCheck.Repeats(row.Member, row.Check))
        .GroupBy(static row => (row.Check, row.Problem.Level, row.Problem.Summary, row.Problem.Cause))
        .Select(same => Describe(same.Key.Check, same.First().Problem, [.. same.Select(static row => row.Member).Distinct()], commands));

    /// <summary>Most checks need a member's metrics, so a cluster is not called healthy without them.</summary>
    public static IEnumerable<Finding> OfUnseen(ClusterFacts facts, Commands commands) => facts.Answering
        .Where(static member => member.WhyUnseen is not null)
        .GroupBy(static member => member.WhyUnseen, StringComparer.Ordinal)
        .Select(same => new Finding(
            "access", Severity.Warning, $"{Subject([.. same])} was not checked: its endpoint gave no metrics over HTTP or gRPC: {same.Key}")
        {
            Fix = same.Key == MemberCall.NeedsRoot
                ? "run doctor as root, or with the role etcd:monitor"
                : "read /metrics and /readyz at its --listen-client-http-urls or --listen-metrics-urls, or upgrade it",
            Command = same.Key == MemberCall.NeedsRoot ? commands.Anywhere("--user=root", "doctor")
                : commands.Anywhere("endpoint", "health"),
        });

    /// <summary>What "healthy" does not cover in this cluster.</summary>
    public static IEnumerable<string> NotChecked(ClusterFacts facts)
    {
        if (facts.Answering.Where(static member => member is { ReportsHealth: false, WhyUnseen: null }).ToArray() is [_, ..] silent)
            yield return $"certificates, backups and the next start: {Subject(silent)} runs Go's etcd";
        else if (facts.Answering.Any(static member => member.WhyUnseen is not null))
            yield return "certificates, backups and the next start of the members whose metrics could not be read";
        else if (facts.Answering.Any() && facts.Answering.All(static member => member.Metrics.All("etcd_archive_info").Count == 0))
            yield return "whether the cluster could be restored: no member has --archive-url, and doctor cannot see your snapshots";
        else if (facts.Answering.Any())
            yield return "the contents of the archive's objects since its last proof; etcdutl archive verify reads them";
        if (facts.Leader is not null && facts.Answering.Any(static member => member.RenewsCertificates)
            && !facts.Answering.Any(static member => member.Metrics.Sum("etcd_archive_keeps_cas") > 0))
        {
            yield return "whether you have a copy of the CAs. You need one if all machines are lost, and no member reports that the "
                + "archive has them. Copy a member's --ca-dir to a safe place, again after each rotation. An encrypted archive "
                + "makes that unnecessary once it works";
        }
    }

    private static Finding Describe(string check, HealthProblem problem, MemberFacts[] members, Commands commands) => new(
        check.Split('-')[0],
        problem.Level == Severity.Error ? Severity.Error : Severity.Warning,
        $"{Subject(members)} {problem.Summary}{(problem.Cause.Length > 0 ? $": {problem.Cause}" : "")}")
    {
        Member = members is [var only] ? only.Title : "",
        Fix = problem.Fix,
        Command = problem.Etcdctl.Count > 0 ? commands.At(members[0], [.. problem.Etcdctl]) : "",
        // A member logs its checks only once it is ready.
        Action = problem.Etcdctl.Count > 0 ? null
            : members.Any(static member => member.IsNotReady || member.HasNoData) ? MachineAction.ReadLog
            : MachineAction.ReadFailedChecks,
        Machines = problem.Etcdctl.Count > 0 ? [] : QuorumCheck.MachinesOf(members),
    };

    private static string Subject(MemberFacts[] members) => members is [var only]
        ? $"member {only.Title}"
        : $"each of the members {string.Join(", ", members.Select(static member => member.Title).Order(StringComparer.Ordinal))}";
}
