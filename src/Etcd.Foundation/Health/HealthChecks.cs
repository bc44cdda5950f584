namespace Etcd.Foundation.Health;

/// <summary>The checks that a member's features declare. Doctor, <c>ok-to-stop</c>, the console, systemd's status, the log and the alerts
/// all read these (docs/development/health.md).</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class HealthChecks
{
    private readonly Lock _lock = new();
    private Check[] _checks = [];

    /// <param name="name">Lower-case words with hyphens, the feature first: <c>archive-proof</c>.</param>
    /// <param name="findProblems">Called on any thread, at every scrape. It reads what the feature knows already and never waits.</param>
    public void Add(string name, HealthRisk risk, Func<IEnumerable<HealthProblem>> findProblems)
    {
        lock (_lock)
        {
            Invariant.Holds(_checks.All(check => check.Name != name), $"two health checks are called {name}");
            _checks = [.. _checks, new Check(name, risk, findProblems)];
        }
    }

    /// <summary>Runs every check.</summary>
    public IReadOnlyList<HealthResult> Run() =>
        [.. Volatile.Read(ref _checks).Select(static check => new HealthResult(check.Name, check.Risk, ProblemsOf(check)))];

    private static HealthProblem[] ProblemsOf(Check check)
    {
        try
        {
            return [.. check.FindProblems()];
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // One broken check must neither hide the others nor pass.
            return
            [
                new HealthProblem(HealthLevel.Unknown, $"could not run the check {check.Name}")
                {
                    Cause = failure.Message,
                    Fix = "if the member is not stopping, report this as a bug",
                },
            ];
        }
    }

    private sealed record Check(string Name, HealthRisk Risk, Func<IEnumerable<HealthProblem>> FindProblems);
}
