using System.Text;
using Etcd.Foundation.Files;

namespace Etcd.Settings;

/// <summary>Reads <c>NAME=value</c> lines by the rules of systemd's <c>EnvironmentFile=</c>: quotes and backslashes count, variables are
/// not expanded, and a <c>#</c> after a value is part of it. A line may also begin with a shell's <c>export</c>.</summary>
public static class EnvironmentFile
{
    /// <param name="variables">Gets the values; of two for one name the last counts.</param>
    /// <param name="skipsOtherLines">As systemd does; otherwise they are errors.</param>
    /// <exception cref="SettingsException">It is unreadable, or not an environment file.</exception>
    public static void Read(string path, IDictionary<string, string> variables, bool skipsOtherLines) =>
        Parse(ReadText(path), path, variables, skipsOtherLines);

    /// <inheritdoc cref="Read"/>
    public static void Parse(string text, string path, IDictionary<string, string> variables, bool skipsOtherLines)
    {
        for (int at = 0; at < text.Length; at++)
        {
            int start = at, end = text.IndexOf('\n', at) is >= 0 and var found ? found : text.Length;
            string line = text[at..end];
            int equals = line.IndexOf('=', StringComparison.Ordinal);
            string[] words = line[..Math.Max(equals, 0)].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            // systemd skips a line with "export", so the member never had its value.
            if ((words is [_] || (words is ["export", _] && !skipsOtherLines)) && words[^1].All(IsOfName))
            {
                at += equals + 1;
                variables[words[^1]] = ReadValue(text, ref at) ?? throw Wrong(path, text, start, "has a quote that is never closed");
                continue;
            }
            if (!skipsOtherLines && line.Trim() is not ("" or ['#' or ';', ..] or ['[', .., ']']))
                throw Wrong(path, text, start, "is not NAME=value; a YAML file belongs in --config-file, a unit in --unit");
            at = end;
        }
    }

    /// <exception cref="SettingsException">It is unreadable.</exception>
    public static string ReadText(string path)
    {
        try
        {
            return TextFile.Read(path).ReplaceLineEndings("\n");
        }
        catch (Exception problem) when (problem is TextEncodingException or IOException or UnauthorizedAccessException)
        {
            throw new SettingsException(YamlFile.DescribeUnreadable(path, problem), problem);
        }
    }

    private static bool IsOfName(char character) => char.IsAsciiLetterOrDigit(character) || character == '_';

    private static SettingsException Wrong(string path, string text, int at, string problem) =>
        new($"{path} line {text.AsSpan(0, at).Count('\n') + 1} {problem}");

    /// <param name="at">Ends at the line break after the value.</param>
    /// <returns>Null if a quote is not closed.</returns>
    private static string? ReadValue(string text, ref int at)
    {
        var value = new StringBuilder();
        // Quotes count only at the start of the value, and directly after other quotes.
        for (; at < text.Length && text[at] is ' ' or '\t' or '"' or '\''; at++)
        {
            if (text[at] is '"' or '\'' && !ReadQuoted(text, ref at, value))
                return null;
        }
        int kept = value.Length;
        for (; at < text.Length && text[at] != '\n'; at++)
        {
            bool isEscaped = text[at] == '\\' && at + 1 < text.Length;
            if (isEscaped && text[++at] == '\n')
                continue;
            value.Append(text[at]);
            kept = isEscaped || text[at] is not (' ' or '\t') ? value.Length : kept;
        }
        return value.ToString(0, kept);
    }

    private static bool ReadQuoted(string text, ref int at, StringBuilder value)
    {
        for (char quote = text[at++]; at < text.Length; at++)
        {
            if (text[at] == quote)
                return true;
            bool isEscaped = quote == '"' && text.AsSpan(at) is ['\\', '"' or '\\' or '`' or '$' or '\n', ..];
            if (!isEscaped || text[++at] != '\n')
                value.Append(text[at]);
        }
        return false;
    }
}
