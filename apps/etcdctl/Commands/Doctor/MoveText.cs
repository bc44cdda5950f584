using Etcd.Cli.Text;
using Etcd.Doctor.Moving;

namespace Etcdctl.Commands.Doctor;

/// <summary>The report of <c>doctor --before-move</c> as text for people.</summary>
internal static class MoveText
{
    public static string Of(MoveReport report)
    {
        int members = report.Differences.SelectMany(static difference => difference.Members).Distinct(StringComparer.Ordinal).Count();
        List<(string Label, string Text)> lines = [];
        foreach (MoveDifference difference in report.Differences)
        {
            string where = difference.Members.Count < members ? $" (on {string.Join(", ", difference.Members)})" : "";
            lines.Add((difference.NeedsAction ? "act first" : "differs", difference.Message + where));
            if (difference.Fix.Length > 0)
                lines.Add(("", $"fix: {difference.Fix}"));
        }
        if (report.Moved.Count > 0)
            lines.Add(("moved", $"this server already runs on {string.Join(", ", report.Moved)}"));
        lines.AddRange(report.NotSeen.Select(static text => ("not seen", text)));
        lines.AddRange(report.Gaps.Select(static text => ("incomplete", text)));
        return string.Concat(lines.Select(static line => $"{line.Label,-12}{TerminalText.Printable(line.Text)}\n"));
    }
}
