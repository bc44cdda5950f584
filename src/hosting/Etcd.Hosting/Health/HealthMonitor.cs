using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;

namespace Etcd.Hosting.Health;

/// <summary>Runs a member's health checks regularly, for the log and for systemd's status.</summary>
internal sealed class HealthMonitor(HealthChecks checks, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private HashSet<(string Check, string Summary)> _logged = [];
    private bool _hasLooked;

    /// <summary>One line for <c>systemctl status</c>. Any thread.</summary>
    public string Status { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = IRunningServer.Serving;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Look();
            await clock.DelayAligned(s_interval, cancellationToken);
        }
    }

    /// <summary>Logs each problem when it appears and when it has gone.</summary>
    public void Look()
    {
        (string Check, HealthProblem Problem)[] found =
        [
            .. checks.Run().SelectMany(static result => result.Problems.Select(problem => (result.Check, Problem: problem)))
                .OrderByDescending(static each => each.Problem.Level),
        ];
        // Right after a start, features have not looked at their files yet.
        (string Check, HealthProblem Problem)[] news = [.. found.Where(each => _hasLooked || each.Problem.Level != Severity.Unknown)];
        HashSet<(string Check, string Summary)> present = [.. news.Select(static each => (each.Check, each.Problem.Summary))];
        foreach ((string check, HealthProblem problem) in news.Where(each => !_logged.Contains((each.Check, each.Problem.Summary))))
        {
            log.Warn(
                $"health check failed: this member {problem.Summary}", ("check", check),
                new LogField("cause", problem.Cause) { NamesUsers = problem.NamesUsers },
                new LogField("fix", problem.Fix) { NamesUsers = problem.NamesUsers });
        }
        foreach ((string check, string summary) in _logged.Except(present))
            log.Info("a problem that a health check had found is gone", ("check", check), ("problem", summary));
        (_logged, _hasLooked) = (present, true);
        Status = found switch
        {
            [] => IRunningServer.Serving,
            [var only] => $"running, but this member {only.Problem.Summary}; see etcdctl doctor",
            [var worst, ..] => $"running, but this member {worst.Problem.Summary} (and {found.Length - 1} more); see etcdctl doctor",
        };
    }
}
