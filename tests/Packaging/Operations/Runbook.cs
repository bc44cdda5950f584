using System.Text.RegularExpressions;

namespace Packaging.Operations;

/// <summary>The commands of docs/operations.md.</summary>
internal static partial class Runbook
{
    private static readonly string s_text = File.ReadAllText(Path.Combine(Packages.Sources, "..", "docs", "operations.md"));

    /// <summary>The first code block or inline code that begins with these words, with its placeholders filled in.</summary>
    public static string Code(string beginning, params (string Placeholder, string Value)[] values) =>
        values.Aggregate(Find(beginning), static (code, pair) => code.Replace(pair.Placeholder, pair.Value, StringComparison.Ordinal));

    private static string Find(string beginning) =>
        CodeSpan().Matches(s_text).Select(static match => match.Groups["code"].Value.Trim()).FirstOrDefault(code => code.StartsWith(beginning, StringComparison.Ordinal))
        ?? throw new InvalidOperationException($"docs/operations.md has no command that begins with \"{beginning}\"");

    [GeneratedRegex("`+(?<code>[^`]+)`+", RegexOptions.ExplicitCapture)]
    private static partial Regex CodeSpan();
}
