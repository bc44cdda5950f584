using Etcd.Cli;
using Etcd.Cli.Text;

namespace Etcdctl.Commands;

/// <summary>Splits a line of an interactive command into words, as a shell would do for simple lines.</summary>
internal static class WordSplitter
{
    /// <summary>Words end at spaces; <c>'…'</c> is taken unchanged, and <c>"…"</c> may have Go's escapes.</summary>
    /// <exception cref="ExitException">A double-quoted word has a bad escape.</exception>
    public static List<string> Split(string line)
    {
        List<string> words = [];
        int at = 0;
        while (at < line.Length)
        {
            if (char.IsWhiteSpace(line[at]))
                at++;
            else if (line[at] == '"' && EndOfDoubleQuoted(line, at) is var end and > 0)
                words.Add(Unquote(line[at..end], ref at, end));
            else if (line[at] == '\'' && line.IndexOf('\'', at + 1) is var quote and > 0)
                words.Add(Take(line[(at + 1)..quote], ref at, quote + 1));
            else
                words.Add(Plain(line, ref at));
        }
        return words;
    }

    /// <summary>The quote of the word inside which the line ends; null if it ends outside of quotes.</summary>
    public static char? OpenQuote(string line)
    {
        int at = 0;
        while (at < line.Length)
        {
            if (char.IsWhiteSpace(line[at]))
            {
                at++;
                continue;
            }
            int end = line[at] switch { '"' => EndOfDoubleQuoted(line, at), '\'' => line.IndexOf('\'', at + 1) + 1, _ => line.Length };
            if (end <= 0)
                return line[at];
            if (line[at] is not ('"' or '\''))
                _ = Plain(line, ref at);
            else
                at = end;
        }
        return null;
    }

    private static string Unquote(string quoted, ref int at, int end)
    {
        at = end;
        // A line break inside quotes is part of the word.
        if (!GoString.TryUnquote(quoted.Replace("\n", "\\n", StringComparison.Ordinal), out string word, out _))
            throw new ExitException(ExitCode.InvalidInput, $"bad quoted string {quoted}");
        return word;
    }

    private static string Take(string word, ref int at, int end)
    {
        at = end;
        return word;
    }

    // A quote that is never closed, or is inside a word, is an ordinary character.
    private static string Plain(string line, ref int at)
    {
        int start = at;
        while (at < line.Length && !char.IsWhiteSpace(line[at]))
            at++;
        return line[start..at];
    }

    private static int EndOfDoubleQuoted(string line, int start)
    {
        for (int i = start + 1; i < line.Length; i++)
        {
            if (line[i] == '\\')
                i++;
            else if (line[i] == '"')
                return i + 1;
        }
        return -1;
    }
}
