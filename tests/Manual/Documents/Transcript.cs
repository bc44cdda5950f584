using System.Globalization;
using System.Text.RegularExpressions;

namespace Documents;

/// <summary>A part of a document: its commands in their order, each followed by what real programs answered.</summary>
/// <param name="Title">First line of the file.</param>
internal sealed partial record Transcript(string Title, IReadOnlyList<Step> Steps)
{
    public static Transcript Read(string path)
    {
        string title = "";
        var steps = new List<Step>();
        foreach (string line in File.ReadLines(path))
        {
            if (line.StartsWith('#'))
                title = title.Length == 0 ? line[1..].Trim() : title;
            else if (line is "wait" or "stop")
                steps.Add(new Step(line == "wait" ? StepKind.Wait : StepKind.Stop, 1, line, [], 0));
            else if (Command().Match(line) is { Success: true } match)
                steps.Add(NewStep(match));
            else if (line.Length > 0)
                steps[^1] = Expect(steps[^1], line);
        }
        return new Transcript(title, steps);
    }

    private static Step NewStep(Match match)
    {
        StepKind kind = match.Groups["mark"].Value switch
        {
            "$" => StepKind.Command,
            "&" => StepKind.Server,
            _ => StepKind.Service,
        };
        int machine = match.Groups["machine"].Length == 0 ? 1 : int.Parse(match.Groups["machine"].Value, CultureInfo.InvariantCulture);
        return new Step(kind, machine, match.Groups["text"].Value, [], 0);
    }

    /// <summary><c>[4]</c> is the exit code, <c>[!0]</c> any but 0, everything else a line of output.</summary>
    private static Step Expect(Step step, string line)
    {
        if (line == "[!0]")
            return step with { ExitCode = null };
        return ExitCodeLine().Match(line) is { Success: true } match
            ? step with { ExitCode = int.Parse(match.Groups["code"].Value, CultureInfo.InvariantCulture) }
            : step with { Expected = [.. step.Expected, line] };
    }

    [GeneratedRegex(@"^(?<machine>[123]?)(?<mark>[$&@]) (?<text>.+)$", RegexOptions.ExplicitCapture)]
    private static partial Regex Command();

    [GeneratedRegex(@"^\[(?<code>\d+)\]$", RegexOptions.ExplicitCapture)]
    private static partial Regex ExitCodeLine();
}
