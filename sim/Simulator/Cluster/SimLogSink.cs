using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Cluster;

/// <summary>Puts a member's log lines into the trace.</summary>
/// <param name="reached">Gets what some of the lines say that the run has got to.</param>
internal sealed class SimLogSink(SimProcess process, List<string>? reached) : ILogSink
{
    public const string ClaimUnsaved = "the archive's claim was not saved";

    private static readonly Dictionary<string, string> s_milestones = new(StringComparer.Ordinal)
    {
        ["sent the entries that another member had missed"] = "caught up from segments",
        ["cannot read old entries for another member; it gets a snapshot instead"] = "old segment unreadable",
        ["a database snapshot is interrupted; trying to resume it"] = "snapshot interrupted",
        ["applied snapshot"] = "snapshot applied",
        ["cannot note the archive's timeline in the data directory"] = ClaimUnsaved,
    };

    public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields)
    {
        if (s_milestones.TryGetValue(message, out string? milestone))
            reached?.Add(milestone);
        process.Witness?.Logged(message, fields);
        Trace trace = process.Scheduler.Trace;
        if (!trace.HasText)
        {
            trace.Add(message);
            return;
        }
        var line = new StringBuilder($"{level}: {message}");
        foreach (LogField field in fields)
            line.Append($" {field.Name}={field.Value}");
        trace.Add(message);
        trace.Words(process.Scheduler.Now, process.Name, line.ToString());
    }
}
