using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;

namespace Etcd.Cryptography;

/// <summary>One PEM block, found by Go's rules. Every program reads certificates and keys through it.</summary>
/// <remarks>The framework's <see cref="PemEncoding"/> skips blocks with headers, and finds some that Go skips.</remarks>
/// <param name="Label">The words after BEGIN, for example <c>RSA PRIVATE KEY</c>.</param>
/// <param name="Headers">Keys in OpenSSL's old encrypted form have them.</param>
public sealed record PemItem(string Label, IReadOnlyDictionary<string, string> Headers, byte[] Bytes)
{
    /// <summary>The fix for <see cref="DescribeJoined"/>.</summary>
    public const string JoinedFix = "put a line break before -----BEGIN";

    /// <summary>The fix for <see cref="DescribeBroken"/>.</summary>
    public const string BrokenFix = "copy that block again, whole and without indentation, or delete it";

    private const string Begin = "-----BEGIN ";
    private const string End = "-----END ";
    private const string Dashes = "-----";

    private static readonly Dictionary<string, string> s_noHeaders = new(StringComparer.Ordinal);

    /// <summary>The last four are a block's dashes in a file that was joined from parts in different encodings.</summary>
    private static readonly SearchValues<string> s_remains =
        SearchValues.Create(["--BEGIN", "--END", "-\0-\0", "-\0\0\0-", "\u2D2D\u2D2D", "\u2D00\u2D00"], StringComparison.Ordinal);

    /// <summary>Finds the first whole block; text before it and broken blocks are skipped, as Go does.</summary>
    /// <param name="text">Any text; the search is linear in its length.</param>
    /// <param name="block">The block.</param>
    /// <param name="rest">What follows the block; the whole text if there is none.</param>
    public static bool TryRead(ReadOnlySpan<char> text, [NotNullWhen(true)] out PemItem? block, out ReadOnlySpan<char> rest)
    {
        rest = text;
        while (FindAtLineStart(rest, End) is var end and >= 0)
        {
            // Only the last BEGIN before an END can make a block: base64 has no dashes.
            ReadOnlySpan<char> before = rest[..end];
            ReadOnlySpan<char> endLine = rest[(end + End.Length)..];
            rest = endLine;
            ReadOnlySpan<char> endLabel = TakeLine(ref rest).TrimEnd();
            if (TryReadBody(before, endLabel, out block))
                return true;
        }
        block = null;
        rest = text;
        return false;
    }

    /// <summary>All blocks of the text, in order.</summary>
    public static IReadOnlyList<PemItem> ReadAll(ReadOnlySpan<char> text)
    {
        var blocks = new List<PemItem>();
        while (TryRead(text, out PemItem? block, out text))
            blocks.Add(block);
        return blocks;
    }

    /// <summary>A block as text: 64 characters per line, a newline at the end.</summary>
    public static string Write(string label, ReadOnlySpan<byte> bytes) => PemEncoding.WriteString(label, bytes) + "\n";

    /// <summary>Finds two blocks without a line break between them, as <c>cat</c> joins files that lack their last one.</summary>
    /// <returns>Null, or words that continue a sentence about the file.</returns>
    public static string? DescribeJoined(ReadOnlySpan<char> text) => text.IndexOf(Dashes + Begin) is var at and >= 0
        ? $"has the end of one block and the beginning of the next on line {text[..at].Count('\n') + 1}"
        : null;

    /// <summary>Finds the remains of a block that <see cref="ReadAll"/> skips, such as an indented one, or one without its last line. A
    /// line that begins with <c>#</c> has been switched off on purpose.</summary>
    /// <returns>Null, or words that continue a sentence about the file.</returns>
    public static string? DescribeBroken(ReadOnlySpan<char> text)
    {
        for (ReadOnlySpan<char> rest = text; !rest.IsEmpty;)
        {
            int start = text.Length - rest.Length;
            bool hasBlock = TryRead(rest, out _, out ReadOnlySpan<char> after);
            ReadOnlySpan<char> skipped = hasBlock ? rest[..rest[..^after.Length].LastIndexOf(Begin)] : rest;
            for (int number = 1; !skipped.IsEmpty; number++)
            {
                ReadOnlySpan<char> line = TakeLine(ref skipped).TrimStart();
                if (!line.StartsWith('#') && line.ContainsAny(s_remains))
                    return $"has a broken PEM block at line {text[..start].Count('\n') + number}";
            }
            rest = hasBlock ? after : [];
        }
        return null;
    }

    /// <summary>Rewrites a text whose blocks are joined, or are all indented or on one line, as YAML and shells leave them. Go finds no
    /// block there, so a server must not use this for the CAs that it trusts.</summary>
    public static string Tidy(string text)
    {
        text = text.Replace(Dashes + Begin, $"{Dashes}\n{Begin}", StringComparison.Ordinal);
        if (TryRead(text, out _, out _))
            return text;
        var tidy = new StringBuilder();
        for (ReadOnlySpan<char> rest = text; PemEncoding.TryFind(rest, out PemFields found); rest = rest[found.Location.End..])
            tidy.Append(PemEncoding.Write(rest[found.Label], Convert.FromBase64String(rest[found.Base64Data].ToString()))).Append('\n');
        return tidy.Length > 0 ? tidy.ToString() : text;
    }

    private static bool TryReadBody(ReadOnlySpan<char> before, ReadOnlySpan<char> endLabel, [NotNullWhen(true)] out PemItem? block)
    {
        block = null;
        int begin = before.LastIndexOf(Begin);
        if (begin < 0 || (begin > 0 && before[begin - 1] != '\n'))
            return false;
        ReadOnlySpan<char> body = before[(begin + Begin.Length)..];
        ReadOnlySpan<char> beginLabel = TakeLine(ref body).TrimEnd();
        if (!beginLabel.EndsWith(Dashes) || !beginLabel.SequenceEqual(endLabel))
            return false;
        Dictionary<string, string> headers = ReadHeaders(ref body);
        byte[] bytes = new byte[body.Length];
        if (!Convert.TryFromBase64Chars(body, bytes, out int written)) // Skips blanks and line breaks.
            return false;
        block = new PemItem(beginLabel[..^Dashes.Length].ToString(), headers, bytes[..written]);
        return true;
    }

    private static Dictionary<string, string> ReadHeaders(ref ReadOnlySpan<char> body)
    {
        Dictionary<string, string>? headers = null;
        while (true)
        {
            ReadOnlySpan<char> following = body;
            ReadOnlySpan<char> line = TakeLine(ref following);
            int colon = line.IndexOf(':');
            if (colon < 0)
                return headers ?? s_noHeaders;
            headers ??= new(StringComparer.Ordinal);
            headers[line[..colon].Trim().ToString()] = line[(colon + 1)..].Trim().ToString();
            body = following;
        }
    }

    private static int FindAtLineStart(ReadOnlySpan<char> text, string mark)
    {
        for (int from = 0; from < text.Length;)
        {
            int found = text[from..].IndexOf(mark);
            if (found < 0)
                return -1;
            found += from;
            if (found == 0 || text[found - 1] == '\n')
                return found;
            from = found + mark.Length;
        }
        return -1;
    }

    private static ReadOnlySpan<char> TakeLine(ref ReadOnlySpan<char> text)
    {
        int end = text.IndexOf('\n');
        ReadOnlySpan<char> line = end < 0 ? text : text[..end];
        text = end < 0 ? [] : text[(end + 1)..];
        return line.TrimEnd('\r');
    }
}
