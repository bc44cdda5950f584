using Etcd.Foundation.Health;
using Etcd.Foundation.Metrics;

namespace Etcd.Api.Health;

/// <summary>The health checks as metrics, which is how doctor, the console and the alerts read them (docs/internals/health.md).</summary>
internal static class HealthMetrics
{
    /// <param name="forAdmins">Only root and monitors see these, in the same scrape as the others.</param>
    public static void Register(HealthChecks checks, MetricRegistry forAll, MetricRegistry forAdmins)
    {
        Func<IReadOnlyList<HealthResult>> results = forAll.OncePerScrape(checks.Run);
        forAll.AddSampledGauges(
            "etcd_health_check", "The result of each health check. 0: ok; 1: could not be checked; 2: warning; 3: error.", "check",
            () => results().Select(static result => (result.Check, (double)result.Level)));
        forAll.AddSampledInfo(
            "etcd_health_problem_info", "What the health checks have found.", ["check", "risk", "level", "summary", "etcdctl"],
            () => Rows(static (result, problem) =>
                [result.Check, Word(result.Risk), Word(problem.Level), problem.Summary, string.Join('\n', problem.Etcdctl)]));
        forAll.AddSampledGauges(
            "etcd_health_problem_delay_seconds", "The measured delay of each slow disk, CPU or link that a health check has found.",
            "summary", () => results().SelectMany(static result => result.Problems).Where(static problem => problem.Delay is not null)
                .DistinctBy(static problem => problem.Summary, StringComparer.Ordinal)
                .Select(static problem => (problem.Summary, problem.Delay!.Value.TotalSeconds)));
        forAdmins.AddSampledInfo(
            "etcd_health_problem_detail_info", "The cause and the fix of each problem.", ["check", "summary", "cause", "fix"],
            () => Rows(static (result, problem) => [result.Check, problem.Summary, problem.Cause, problem.Fix]));

        // Prometheus rejects a scrape that has one series twice.
        IEnumerable<string[]> Rows(Func<HealthResult, HealthProblem, string[]> labels) => results()
            .SelectMany(result => result.Problems.Select(problem => labels(result, problem)))
            .DistinctBy(static row => string.Join('\0', row), StringComparer.Ordinal);
    }

    private static string Word<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();
}
