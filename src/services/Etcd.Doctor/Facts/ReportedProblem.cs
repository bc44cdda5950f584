using Etcd.Foundation.Health;

namespace Etcd.Doctor.Facts;

/// <summary>What one of a member's own health checks has found (docs/internals/health.md).</summary>
/// <param name="Problem">Unless the member took the reader for root or a monitor, it has no fix, and at most a delay as its cause.</param>
public sealed record ReportedProblem(string Check, HealthRisk Risk, HealthProblem Problem)
{
    internal static IEnumerable<ReportedProblem> In(MetricSamples metrics) => metrics.All("etcd_health_problem_info").Select(sample =>
    {
        (string check, string summary) = (sample.Label("check"), sample.Label("summary"));
        MetricSample[] details =
        [
            .. metrics.All("etcd_health_problem_detail_info").Where(row => row.Label("check") == check && row.Label("summary") == summary),
        ];
        // What a later version reports in words that this one does not know still counts.
        Severity level = Enum.TryParse(sample.Label("level"), ignoreCase: true, out Severity known) ? known : Severity.Unknown;
        HealthRisk risk = Enum.TryParse(sample.Label("risk"), ignoreCase: true, out HealthRisk named) ? named : HealthRisk.Security;
        return new ReportedProblem(check, risk, new HealthProblem(level, summary)
        {
            Cause = details.Length > 0 ? Join(details, "cause") : DescribeDelay(metrics, summary),
            Fix = Join(details, "fix"),
            Etcdctl = sample.Label("etcdctl").Split('\n', StringSplitOptions.RemoveEmptyEntries),
        });
    });

    private static string DescribeDelay(MetricSamples metrics, string summary) => metrics.All("etcd_health_problem_delay_seconds")
        .Where(row => row.Label("summary") == summary).Select(static row => $"a delay of {row.Value * 1000:0} ms").FirstOrDefault("");

    private static string Join(MetricSample[] details, string label) =>
        string.Join("; ", details.Select(row => row.Label(label)).Where(static text => text.Length > 0).Distinct(StringComparer.Ordinal));
}
