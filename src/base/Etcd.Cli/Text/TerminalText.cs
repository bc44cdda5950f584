using System.Buffers;
using System.Globalization;
using System.Text;

namespace Etcd.Cli.Text;

/// <summary>Makes text that others have chosen safe for one line of a terminal. A terminal obeys control characters, and those that
/// change the direction of text.</summary>
public static class TerminalText
{
    /// <summary>Writes each byte of such a character as <c>\xNN</c>. Text that has been through it does not change again.</summary>
    public static string Printable(string line) => Escape(GoString.Encode(line), escapesBackslash: false);

    /// <summary>The same for text that has lines and tabs of its own.</summary>
    /// <param name="names">Words that the text may repeat. A line break inside one of them is escaped too.</param>
    public static string Lines(string text, IEnumerable<string> names)
    {
        // A path may be repeated in another form, so each of its parts counts as well.
        foreach (string name in names.Where(HasLineBreak).SelectMany(static name => name.Split('/').Prepend(name)).Where(HasLineBreak))
            text = text.Replace(name, Printable(name), StringComparison.Ordinal);
        return string.Join('\n', text.Split('\n').Select(static line => string.Join('\t', line.Split('\t').Select(Printable))));

        static bool HasLineBreak(string name) => name.AsSpan().Trim('\n').Contains('\n');
    }

    /// <summary>Also escapes the backslash, so that different names never look alike.</summary>
    public static string Name(ReadOnlySpan<byte> name) => Escape(name, escapesBackslash: true);

    private static string Escape(ReadOnlySpan<byte> rest, bool escapesBackslash)
    {
        var text = new StringBuilder();
        while (!rest.IsEmpty)
        {
            bool isPrintable = Rune.DecodeFromUtf8(rest, out Rune rune, out int bytes) == OperationStatus.Done
                && !(escapesBackslash && rune.Value == '\\')
                && Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format
                    or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
            text.Append(isPrintable ? rune.ToString() : string.Concat(rest[..bytes].ToArray().Select(static one => $"\\x{one:x2}")));
            rest = rest[bytes..];
        }
        return text.ToString();
    }
}
