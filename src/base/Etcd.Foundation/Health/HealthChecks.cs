namespace Etcd.Foundation.Health;

/// <summary>The checks that a member's features declare. Doctor, <c>ok-to-stop</c>, the console, systemd's status, the log and the alerts
/// all read these (docs/internals/health.md).</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class HealthChecks
{
    /// <summary>A result that is younger than this need not be refreshed. It bounds the work that callers without credentials can
    /// cause.</summary>
    public static readonly TimeSpan RefreshPause = TimeSpan.FromSeconds(1);

    /// <summary>How long a request waits for refreshed results: well within the five seconds for which etcdctl waits.</summary>
    public static readonly TimeSpan RefreshPatience = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Check[] _checks = [];

    /// <param name="name">Lower-case words with hyphens, the feature first: <c>archive-proof</c>.</param>
    /// <param name="findProblems">Called on any thread, at every scrape. It reads what the feature knows already and never waits.</param>
    /// <param name="refresh">For a check that looks only from time to time: looks at once, and completes when it knows.</param>
    public void Add(string name, HealthRisk risk, Func<IEnumerable<HealthProblem>> findProblems, Func<Task>? refresh = null)
    {
        lock (_lock)
        {
            Invariant.Holds(_checks.All(check => check.Name != name), $"two health checks are called {name}");
            _checks = [.. _checks, new Check(name, risk, findProblems, refresh)];
        }
    }

    /// <summary>Changes what a check reports, for a caller that knows more than the check's feature. One caller, at the start.</summary>
    public Func<string, HealthProblem, HealthProblem> Revise { get; set; } = static (_, problem) => problem;

    /// <summary>Runs every check.</summary>
    public IReadOnlyList<HealthResult> Run() => [.. Volatile.Read(ref _checks)
        .Select(check => new HealthResult(check.Name, check.Risk, [.. ProblemsOf(check).Select(problem => Revise(check.Name, problem))]))];

    /// <summary>Has every check look again, for a reader who is about to act on the results. One that takes longer than
    /// <paramref name="patience"/> counts as not checked until it ends.</summary>
    public Task RefreshAsync(TimeSpan patience, TimeProvider clock) =>
        Task.WhenAll(Volatile.Read(ref _checks).Where(static check => check.Refresh is not null).Select(async check =>
        {
            Task refresh = check.Refresh!();
            await refresh.WaitAsync(patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            check.LateRefresh = refresh;
        }));

    /// <summary>Has one check look again. The simulator needs this, because other checks refresh on real threads.</summary>
    public Task RefreshAsync(string name) =>
        Volatile.Read(ref _checks).Single(check => check.Name == name).Refresh?.Invoke() ?? Task.CompletedTask;

    private static HealthProblem[] ProblemsOf(Check check)
    {
        try
        {
            HealthProblem[] problems = [.. check.FindProblems()];
            return problems.Length > 0 || check.LateRefresh.IsCompleted ? problems :
            [
                new HealthProblem(Severity.Unknown, $"has not finished the check {check.Name}")
                {
                    Fix = "ask again; if this stays, the disk or service that the check uses does not respond",
                },
            ];
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // One broken check must neither hide the others nor pass.
            return
            [
                new HealthProblem(Severity.Unknown, $"could not run the check {check.Name}")
                {
                    Cause = failure.Message,
                    Fix = "if the member is not stopping, report this as a bug",
                },
            ];
        }
    }

    private sealed record Check(string Name, HealthRisk Risk, Func<IEnumerable<HealthProblem>> FindProblems, Func<Task>? Refresh)
    {
        public Task LateRefresh { get; set; } = Task.CompletedTask;
    }
}
