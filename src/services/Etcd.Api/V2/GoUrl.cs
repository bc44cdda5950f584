using System.Buffers;
using System.Text;

namespace Etcd.Api.V2;

/// <summary>The parts of a request target as Go's net/url and net/http understand them.</summary>
internal static class GoUrl
{
    private static readonly SearchValues<byte> s_escapes = SearchValues.Create("%+"u8);

    /// <summary>Decodes percent escapes.</summary>
    /// <param name="plusIsBlank">In a query or form, not in a path.</param>
    /// <param name="decoded">Bytes that are not UTF-8 have become U+FFFD.</param>
    /// <returns>The first malformed escape, with what follows it; null if all are well-formed.</returns>
    public static string? Unescape(ReadOnlySpan<byte> text, bool plusIsBlank, out string decoded)
    {
        if (!text.ContainsAny(s_escapes))
        {
            decoded = Encoding.UTF8.GetString(text);
            return null;
        }
        byte[] buffer = ArrayPool<byte>.Shared.Rent(text.Length);
        try
        {
            int length = 0;
            for (int i = 0; i < text.Length; i++)
            {
                byte next = text[i];
                if (next == '%')
                {
                    if (i + 2 >= text.Length || !char.IsAsciiHexDigit((char)text[i + 1]) || !char.IsAsciiHexDigit((char)text[i + 2]))
                    {
                        decoded = "";
                        return Encoding.UTF8.GetString(text.Slice(i, Math.Min(3, text.Length - i)));
                    }
                    next = (byte)(Convert.FromHexString([(char)text[i + 1], (char)text[i + 2]])[0]);
                    i += 2;
                }
                else if (next == '+' && plusIsBlank)
                {
                    next = (byte)' ';
                }
                buffer[length++] = next;
            }
            decoded = Encoding.UTF8.GetString(buffer, 0, length);
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>The path that Go's request multiplexer wants to be asked for: without <c>//</c>, <c>.</c> and <c>..</c>; a slash at
    /// the end stays.</summary>
    public static string CleanPath(string path)
    {
        if (path.Length > 0 && path[0] == '/' && !path.Contains("//", StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal))
            return path;
        string clean = Store.V2.V2Path.Clean(path);
        return path.EndsWith('/') && clean.Length > 1 ? clean + "/" : clean;
    }
}
