namespace Consumers.Scenario;

/// <summary>How the consumers fared in one <see cref="Trial"/>.</summary>
/// <param name="Folder">Has the logs of the members and the consumers.</param>
internal sealed record Outcome(string Title, Judge[] Judges, string Folder)
{
    /// <summary>Formats the results as a Markdown table, with a row for each consumer and a column for each trial.</summary>
    public static string Table(IReadOnlyList<Outcome> trials) => string.Join('\n',
    [
        Row("Consumer", trials.Select(static trial => trial.Title)),
        Row("---", trials.Select(static _ => "---")),
        .. trials[0].Judges.Select((judge, index) => Row(judge.Name, trials.Select(trial => Cell(trial.Judges[index])))),
    ]);

    public IEnumerable<string> Failures() => Judges.Where(static judge => judge.Failure is not null)
        .Select(judge => $"{Title}: {judge.Name} {Cell(judge)}: {judge.Failure?.Reason}\nThe logs are in {Folder}");

    private static string Row(string first, IEnumerable<string> cells) => $"| {first} | {string.Join(" | ", cells)} |";

    private static string Cell(Judge judge) =>
        judge.Failure is { } failure ? $"fails in *{failure.Stage}*" : $"ok, {Math.Ceiling(judge.LongestPause.TotalSeconds)} s";
}
