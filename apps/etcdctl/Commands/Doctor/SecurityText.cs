using System.Text;
using Etcd.Cli.Text;
using Etcd.Doctor.Security;

namespace Etcdctl.Commands.Doctor;

/// <summary>The report of <c>doctor --security</c> for people.</summary>
internal sealed class SecurityText
{
    private const int Indent = 13;

    private readonly StringBuilder _text = new();
    private readonly Dictionary<(Fix, string Machines), string> _firstWithFix = [];

    public static string Of(SecurityReport report)
    {
        var text = new SecurityText();
        foreach (SecurityItem item in report.Items)
        {
            string references = item.References.Count > 0 ? $" ({string.Join(", ", item.References)})" : "";
            string result = item.Outcome == Outcome.Failed ? "FAILED" : SecurityReport.WordFor(item.Outcome);
            text.Line(result, $"{item.Id}: {item.Title}{references}");
            foreach (Observation seen in item.Observations)
                text.Add(seen, seen.Outcome == item.Outcome ? "" : $" ({SecurityReport.WordFor(seen.Outcome)})", item.Id);
        }
        if (report.Guide.Length > 0)
            text._text.Append("\nFor the fixes in the right order, with `etcd adopt` and one restart, follow ").Append(report.Guide);
        text._text.Append('\n').Append(report.Summary).Append('\n');
        if (report.Gaps.Count > 0)
            text.Line("incomplete", "these members were seen only from outside, or not at all");
        foreach (Observation gap in report.Gaps)
            text.Add(gap, "", "");
        return text._text.ToString();
    }

    private void Add(Observation observation, string result, string id)
    {
        string members = observation.Members.Count > 0 ? $"{string.Join(", ", observation.Members)}{result}: " : "";
        Line("", members + observation.Evidence);
        if (observation.Fix is not { } fix)
            return;
        string machines = string.Join(", ", observation.Machines);
        if (_firstWithFix.TryGetValue((fix, machines), out string? first))
        {
            if (first != id)
                Line("", $"fix: as for {first}");
            return;
        }
        _firstWithFix[(fix, machines)] = id;
        string where = machines.Length > 0 && fix.Command.Length > 0 ? $", as root on {machines}" : "";
        Line("", observation.Outcome >= Outcome.Warning ? $"fix{where}: {fix.Advice}" : fix.Advice);
        if (fix.Command.Length > 0)
            Line("", "  " + fix.Command);
    }

    private void Line(string head, string text) => _text.Append(head.PadRight(Indent)).Append(TerminalText.Printable(text)).Append('\n');
}
