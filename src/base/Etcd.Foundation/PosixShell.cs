using System.Globalization;
using System.Text;
using Etcd.Foundation.Platform;

namespace Etcd.Foundation;

/// <summary>Words of the commands that we print for people to paste into a shell.</summary>
public static class PosixShell
{
    /// <summary>What goes before a command that needs root. On a machine without sudo, the operator is root already.</summary>
    public static string Sudo => File.Exists("/usr/bin/sudo") ? "sudo " : "";

    /// <summary>The word as it is if a shell leaves it alone, else in single quotes. Windows gets double quotes wherever they mean the
    /// same, because cmd.exe knows no others.</summary>
    public static string Quote(string word) => Quote(word, isForWindows: !Os.IsUnix);

    internal static string Quote(string word, bool isForWindows)
    {
        if (word.Length > 0 && word.All(static each => char.IsLetterOrDigit(each) || "-_./:=,@%+".Contains(each, StringComparison.Ordinal)))
            return word;
        // A backslash before the closing quote would escape it, unless it is doubled.
        if (isForWindows && word.AsSpan().IndexOfAny("\"$`") < 0)
            return $"\"{word}{word[word.TrimEnd('\\').Length..]}\"";
        // The command stays on one line, and sends nothing to the terminal. Only dash lacks the first form, and the second would drop a
        // line break at its end.
        if (word.Contains('\n'))
            return $"$'{Escape(word, @"'\")}'";
        if (word.Where((letter, i) => IsInvisible(letter) || IsRawByte(word, i)).Any())
            return $"\"$(printf -- '{Escape(word, @"'\%")}')\"";
        return $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    private static bool IsInvisible(char letter) => char.GetUnicodeCategory(letter)
        is UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;

    /// <summary>Our programs carry a byte of an argument that is not UTF-8 as the second half of a surrogate pair, without the first.
    /// </summary>
    private static bool IsRawByte(string word, int i) =>
        word[i] is >= '\udc80' and <= '\udcff' && (i == 0 || !char.IsHighSurrogate(word[i - 1]));

    // The quote is escaped too, so that dash finds the same end of the word, and runs nothing of it.
    private static string Escape(string word, string special) => string.Concat(word.Select((letter, i) =>
        IsRawByte(word, i) ? Octal((byte)letter)
        : IsInvisible(letter) || special.Contains(letter, StringComparison.Ordinal)
            ? string.Concat(Encoding.UTF8.GetBytes([letter]).Select(Octal))
        : $"{letter}"));

    private static string Octal(byte value) => $"\\{Convert.ToString(value, 8).PadLeft(3, '0')}";
}
