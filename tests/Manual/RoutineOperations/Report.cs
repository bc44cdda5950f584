namespace RoutineOperations;

/// <summary>The table of the year, and the events that failed more requests than they may.</summary>
internal sealed class Report
{
    private readonly List<string> _rows =
        [Row("event", "seconds", "requests", "failed", "may fail", "slowest"), Row("---", "---:", "---:", "---:", "---:", "---:")];

    private readonly List<string> _faults = [];
    private TimeSpan _duration;
    private int _events, _requests, _failed;

    public IReadOnlyList<string> Faults => _faults;

    public string Table =>
        string.Join('\n', [.. _rows, Row($"all {_events} events", $"{_duration.TotalSeconds:F0}", _requests, _failed, "", "")]);

    public void Add(string name, TimeSpan duration, Tally tally, int mayFail)
    {
        string seconds = $"{duration.TotalSeconds:F0}", slowest = $"{tally.Slowest.TotalSeconds:F2} s";
        _rows.Add(Row(name, seconds, tally.Requests, tally.Failures.Count, mayFail, slowest));
        (_events, _duration) = (_events + 1, _duration + duration);
        (_requests, _failed) = (_requests + tally.Requests, _failed + tally.Failures.Count);
        if (tally.Failures.Count > mayFail)
            _faults.Add($"{name}: {tally.Failures.Count} requests failed\n  {string.Join("\n  ", tally.Failures.Take(10))}");
    }

    private static string Row(string name, object seconds, object requests, object failed, object mayFail, object slowest) =>
        $"| {name,-45} | {seconds,7} | {requests,8} | {failed,6} | {mayFail,8} | {slowest,7} |";
}
