using System.Text;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Cli.Text;

namespace Etcd.App.Commands.Rehearse;

/// <summary>What a line of the report means for the move.</summary>
internal enum Outcome
{
    Note,
    Warning,
    Ok,
    Incomplete,
    Failed,
}

/// <summary>What a rehearsal has found. It names no key, value or user.</summary>
internal sealed class RehearsalReport
{
    private readonly List<(string Step, Outcome Outcome, string What, string Fix)> _lines = [];

    public ReplayComparison Replay { get; set; } = new();

    /// <summary>Null if this server has not started on the copy.</summary>
    public long? MemoryBytes { get; set; }

    public CommandOutcome CommandOutcome => Result switch
    {
        Outcome.Ok => CommandOutcome.Done,
        Outcome.Incomplete => CommandOutcome.Incomplete(code: 2),
        _ => CommandOutcome.Failed(),
    };

    private Outcome Result => Count(Outcome.Failed) > 0 ? Outcome.Failed : Count(Outcome.Incomplete) > 0 ? Outcome.Incomplete : Outcome.Ok;

    public void Add(string step, Outcome outcome, string what, string fix = "") => _lines.Add((step, outcome, what, fix));

    public void WriteTo(JsonResult json) => json.Member("result", NameOf(Result))
        .Objects("findings", _lines, line =>
            json.Member("step", line.Step).Member("outcome", NameOf(line.Outcome)).Member("what", line.What).Member("fix", line.Fix))
        .Objects("entries", Replay.Entries, each => json.Member("kind", each.Key).Member("count", each.Value))
        .Member("firstRevision", Replay.FirstRevision).Member("lastRevision", Replay.LastRevision).Member("records", Replay.Records)
        .Member("memoryBytes", MemoryBytes);

    public override string ToString()
    {
        var text = new StringBuilder();
        foreach ((string step, Outcome outcome, string what, string fix) in _lines)
        {
            // Names come from the cluster, and a terminal obeys control characters.
            string printable = TerminalText.Printable(what);
            text.Append(step.PadRight(10)).Append(NameOf(outcome).PadRight(12)).AppendLine(printable);
            if (fix.Length > 0)
                text.Append(' ', 22).Append("fix: ").AppendLine(fix);
        }
        string advice = Result == Outcome.Failed ? "; do not move yet"
            : Count(Outcome.Warning) > 0 ? "; read the warnings before you move" : "";
        return $"{text}result    {NameOf(Result)}{advice}\n";
    }

    private static string NameOf(Outcome outcome) => outcome.ToString().ToLowerInvariant();

    private int Count(Outcome outcome) => _lines.Count(line => line.Outcome == outcome);
}
