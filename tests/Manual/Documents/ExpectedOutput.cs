using System.Text.RegularExpressions;

namespace Documents;

/// <summary>Compares what a command said with what real programs said.</summary>
internal static class ExpectedOutput
{
    /// <returns>Null, or the first expected line that is missing.</returns>
    public static string? FirstMissing(IReadOnlyList<string> expected, string output)
    {
        string[] lines = [.. output.Split('\n').Select(static line => line.Trim())];
        int position = 0;
        foreach (string line in expected)
        {
            // … stands for anything, also nothing.
            string pattern = "^" + Regex.Escape(line.Trim()).Replace("…", ".*", StringComparison.Ordinal) + "$";
            while (position < lines.Length && !Regex.IsMatch(lines[position], pattern, RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1)))
                position++;
            if (position++ == lines.Length)
                return line;
        }
        return null;
    }
}
