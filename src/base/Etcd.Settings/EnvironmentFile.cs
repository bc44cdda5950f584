using System.Text;
using Etcd.Foundation.Files;
using Etcd.Foundation.Platform;

namespace Etcd.Settings;

/// <summary>Reads <c>NAME=value</c> lines by the rules of systemd's <c>EnvironmentFile=</c>: quotes and backslashes count, variables are
/// not expanded, and a <c>#</c> after a value is part of it. A file for a shell may also have <c>export</c>. On Windows, a backslash
/// outside quotes is part of a path.</summary>
public static class EnvironmentFile
{
    private static readonly char[] s_blanks = [' ', '\t'];

    /// <param name="variables">Gets the values; of two for one name the last counts.</param>
    /// <param name="skipsOtherLines">As systemd does; otherwise they are errors.</param>
    /// <exception cref="SettingsException">It is unreadable, or not an environment file.</exception>
    public static void Read(string path, IDictionary<string, string> variables, bool skipsOtherLines) =>
        Parse(skipsOtherLines ? Load(path, DecodeAsSystemd) : ReadText(path), path, variables, skipsOtherLines);

    /// <inheritdoc cref="Read"/>
    /// <returns>The lines that were skipped, other than comments and headings.</returns>
    public static IReadOnlyList<SkippedLine> Parse(string text, string path, IDictionary<string, string> variables, bool skipsOtherLines)
    {
        List<SkippedLine> skipped = [];
        bool continuesComment = false;
        for (int at = 0; at < text.Length; at++)
        {
            int start = at, end = text.IndexOf('\n', at) is >= 0 and var found ? found : text.Length;
            string line = text[at..end];
            int equals = line.IndexOf('=', StringComparison.Ordinal);
            string[] words = line[..Math.Max(equals, 0)].Split(skipsOtherLines ? s_blanks : null, StringSplitOptions.RemoveEmptyEntries);
            bool isSetting = (words is [_] || (words is ["export", _] && !skipsOtherLines)) && words[^1].All(IsOfName);
            bool isComment = line.Trim() is "" or ['#' or ';', ..] or ['[', .., ']'];
            if (!isSetting && !isComment && !skipsOtherLines)
                throw Wrong(path, text, start, "is not NAME=value; a YAML file belongs in --config-file, a unit in --unit");
            if (isSetting ? continuesComment : !isComment)
                skipped.Add(SkippedLine.Describe(path, LineOf(text, start), line, followsComment: isSetting));
            continuesComment = isComment && line.EndsWith('\\');
            at = isComment || equals < 0 ? end : at + equals + 1;
            // The value of a skipped line may also continue on further lines.
            string value = ReadValue(text, ref at, hasEscapes: skipsOtherLines || Os.IsUnix)
                ?? throw Wrong(path, text, start, "has a quote that is never closed");
            // Outside comments, such bytes make systemd reject the whole file.
            if (text.AsSpan(start..at).ContainsAny(isComment ? "\0" : "\0\uFFFD"))
                throw Wrong(path, text, start, "has bytes that are not UTF-8 text: save the file as UTF-8");
            if (isSetting)
                variables[words[^1]] = value;
        }
        return skipped;
    }

    /// <summary>Finds what a file seems to say, and systemd does not pass on.</summary>
    /// <exception cref="SettingsException">It is unreadable.</exception>
    public static IReadOnlyList<SkippedLine> FindSkipped(string path)
    {
        Dictionary<string, string> meant = [], read = [];
        byte[] bytes = Load(path, static bytes => bytes);
        IReadOnlyList<SkippedLine> skipped = Parse(DecodeLeniently(bytes), path, meant, skipsOtherLines: true);
        Parse(DecodeAsSystemd(bytes), path, read, skipsOtherLines: true);
        return [.. skipped, .. meant.Except(read).Select(lost => SkippedLine.DescribeEncoding(path, lost.Key))];
    }

    /// <exception cref="SettingsException">It is unreadable.</exception>
    public static string ReadText(string path) => Load(path, static bytes => TextFile.Decode(bytes));

    /// <summary>For the files that systemd reads, whose comments may be in any encoding.</summary>
    /// <inheritdoc cref="ReadText" path="/exception"/>
    public static string ReadLeniently(string path) => Load(path, DecodeLeniently);

    private static string DecodeLeniently(byte[] bytes) =>
        TextFile.DecodeLeniently(bytes).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>In an environment file, systemd knows no byte-order mark, and takes CR and LF for two line ends.</summary>
    private static string DecodeAsSystemd(byte[] bytes) => Encoding.UTF8.GetString(bytes).Replace('\r', '\n');

    private static T Load<T>(string path, Func<byte[], T> decode)
    {
        try
        {
            return decode(InputLimit.Settings.Read(path));
        }
        catch (Exception problem) when (problem is TextEncodingException or IOException or UnauthorizedAccessException)
        {
            throw new SettingsException(YamlFile.DescribeUnreadable(path, problem), problem);
        }
    }

    private static bool IsOfName(char character) => char.IsAsciiLetterOrDigit(character) || character == '_';

    private static SettingsException Wrong(string path, string text, int at, string problem) =>
        new($"{path} line {LineOf(text, at)} {problem}");

    private static int LineOf(string text, int at) => text.AsSpan(0, at).Count('\n') + 1;

    /// <param name="at">Ends at the line break after the value.</param>
    /// <returns>Null if a quote is not closed.</returns>
    private static string? ReadValue(string text, ref int at, bool hasEscapes)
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
            bool isEscaped = hasEscapes && text[at] == '\\' && at + 1 < text.Length;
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
