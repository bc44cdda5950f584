using Etcd.Cli;
using Etcd.Foundation.Files;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Transactions;

/// <summary>The lines of a transaction. A value in quotes may have line breaks, so a line goes on until its quotes are closed.</summary>
internal sealed class TxnLines(Stream input)
{
    private const string Incomplete = "EOF: the input ended too early; comparisons, success requests and failure requests each end with an empty line";

    private const int MaxLines = 500_000;

    // Lines that were read while looking for a closing quote that does not exist.
    private readonly Queue<string> _waiting = new();
    private int _lines, _characters;

    /// <summary>The lines up to the next empty one.</summary>
    /// <param name="openQuote">The quote inside which a line ends, or null.</param>
    /// <exception cref="ExitException">The input ends before the empty line, or is too long.</exception>
    public IEnumerable<string> ReadList(Func<string, char?> openQuote)
    {
        while (true)
        {
            string line = (Next() ?? throw new ExitException(ExitCode.InvalidInput, Incomplete)).Trim();
            if (line.Length == 0)
                yield break;
            yield return Complete(line, openQuote);
        }
    }

    /// <returns>The line. If its quote is never closed, only the first line, where the quote is an ordinary character.</returns>
    private string Complete(string line, Func<string, char?> openQuote)
    {
        List<string> more = [];
        // Each line is looked at once, as if the quote that is still open began it.
        for (char? quote = openQuote(line); quote is not null; quote = openQuote(quote + more[^1]))
        {
            if (Next() is not { } next)
            {
                foreach (string unused in more)
                    _waiting.Enqueue(unused);
                return line;
            }
            more.Add(next);
        }
        return string.Join('\n', [line, .. more]).Trim();
    }

    private string? Next()
    {
        if ((_waiting.TryDequeue(out string? line) ? line : LineReader.ReadLine(input)) is not { } next)
            return null;
        if (++_lines > MaxLines)
            throw new ExitException(ExitCode.InvalidInput, $"standard input has more than {MaxLines} lines, the limit for a transaction");
        return (_characters += next.Length) <= InputLimit.Lines.MaxBytes ? next : throw LineReader.TooLong(InputLimit.Lines);
    }
}
