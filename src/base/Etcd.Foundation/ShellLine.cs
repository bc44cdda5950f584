using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Etcd.Foundation;

/// <summary>Builds the commands and scripts that we print or run. The literal text is shell code or advice, and each hole is data, which
/// is quoted: <c>ShellLine.Of($"etcdutl archive list {url}")</c>.</summary>
/// <remarks><code>
/// {value}          one word
/// {values}         a word for each string of a list
/// {file:path}      a path, or a list of paths; one that begins with a dash gets ./ before it
/// {name:operand}   a name that no flag follows; one that begins with a dash gets -- before it
/// {command:ready}  shell code that this builder or a literal has made; it stays as it is
/// </code>
/// A hole must not stand between quotes of the literal text.</remarks>
[InterpolatedStringHandler]
public readonly struct ShellLine(int literalLength, int formattedCount)
{
    private const int UsualWordLength = 16;

    private readonly StringBuilder _text = new(literalLength + (formattedCount * UsualWordLength));

    public static string Of(ShellLine line) => line._text.ToString();

    /// <summary>A name and the flags that follow it. If the name begins with a dash, the flags and <c>--</c> come first.</summary>
    public static string Operand(string name, ShellLine flags) =>
        name.StartsWith('-') ? Of($"{Of(flags):ready} {name:operand}") : Of($"{name} {Of(flags):ready}");

    /// <summary>For a line of a crontab, which ends at a percent sign without a backslash. A shell reads the result alike.</summary>
    public static string ForCron(string word) => string.Join(@"\%", word.Split('%').Select(PosixShell.Quote));

    public void AppendLiteral(string code) => _text.Append(code);

    public void AppendFormatted(string word, string? format = null) => _text.Append(format switch
    {
        null => PosixShell.Quote(word),
        "path" => PosixShell.Quote(word is ['-', _, ..] ? "./" + word : word),
        "operand" => (word.StartsWith('-') ? "-- " : "") + PosixShell.Quote(word),
        "ready" => word,
        _ => throw new FormatException($"a hole of a command has the unknown format {format}"),
    });

    public void AppendFormatted(IEnumerable<string> words, string? format = null)
    {
        string separator = "";
        foreach (string word in words)
        {
            AppendLiteral(separator);
            AppendFormatted(word, format);
            separator = " ";
        }
    }

    public void AppendFormatted<T>(T value, string? format = null)
        where T : IFormattable => AppendFormatted(value.ToString(format, CultureInfo.InvariantCulture));
}
