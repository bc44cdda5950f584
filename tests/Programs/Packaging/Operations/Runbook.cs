using System.Text.RegularExpressions;

namespace Packaging.Operations;

/// <summary>The commands of the guides for a running cluster.</summary>
internal static partial class Runbook
{
    private static readonly string s_text =
        string.Concat(
            new[] { "README.md", "operate/troubleshooting.md", "operate/members.md", "recover/backup.md", "secure/pki.md" }.Select(Read));

    /// <summary>The first code block or inline code that begins with these words, with its placeholders filled in.</summary>
    public static string Code(string beginning, params (string Placeholder, string Value)[] values) =>
        values.Aggregate(Find(beginning), static (code, pair) => code.Replace(pair.Placeholder, pair.Value, StringComparison.Ordinal));

    private static string Read(string page) => File.ReadAllText(Path.Combine(Packages.Sources, "..", "docs", page));

    private static string Find(string beginning) =>
        CodeSpan().Matches(s_text).Select(static match => match.Groups["code"].Value.Trim()).FirstOrDefault(code => code.StartsWith(beginning, StringComparison.Ordinal))
        ?? throw new InvalidOperationException($"the manual has no command that begins with \"{beginning}\"");

    [GeneratedRegex("`+(?<code>[^`]+)`+", RegexOptions.ExplicitCapture)]
    private static partial Regex CodeSpan();
}
