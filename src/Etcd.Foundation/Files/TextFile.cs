using System.Buffers;
using System.Text;

namespace Etcd.Foundation.Files;

/// <summary>Decodes text files as editors, shells and Windows save them; every program of the house reads text through here.</summary>
/// <remarks>Accepted: UTF-8 and UTF-16, with or without a byte-order mark, and UTF-32 with one. Marks in the middle, where marked files
/// were joined, are dropped as well. Line ends become <c>\n</c>. Bytes in any other encoding are refused with their line: which letters
/// they mean would be a guess, and a wrong guess would end up in a folder's name or in a certificate.</remarks>
public static class TextFile
{
    private const char Mark = '\uFEFF';

    /// <summary>Reads and decodes a whole file, of at most <see cref="InputLimit.Settings"/>.</summary>
    /// <exception cref="TextEncodingException">Not text in UTF-8 or UTF-16.</exception>
    /// <exception cref="IOException">The file cannot be read; <see cref="UnauthorizedAccessException"/> where this user may not.</exception>
    public static string Read(string path) => Decode(InputLimit.Settings.Read(path));

    /// <summary>The text without marks, each line ended by <c>\n</c>.</summary>
    /// <exception cref="TextEncodingException">Not text in UTF-8 or UTF-16.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes) =>
        WithoutMarks(GetText(bytes)).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>For PEM files, never fails: what is not text becomes U+FFFD, because only the lines between BEGIN and END count and notes in
    /// any encoding may stand around them. Windows' line ends stay, for programs that print the file again.</summary>
    public static string DecodePem(ReadOnlySpan<byte> bytes)
    {
        string text = WithoutMarks(Encoding.GetEncoding(EncodingOf(bytes).CodePage).GetString(bytes));
        return text.Contains('\n', StringComparison.Ordinal) ? text : text.Replace('\r', '\n');
    }

    /// <summary>For JSON parsers, which take UTF-8 with any line ends.</summary>
    /// <exception cref="TextEncodingException">Not text in UTF-8 or UTF-16.</exception>
    public static byte[] ToUtf8(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetBytes(WithoutMarks(GetText(bytes)));

    private static string GetText(ReadOnlySpan<byte> bytes)
    {
        Encoding encoding = EncodingOf(bytes);
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            throw Broken(bytes, encoding);
        }
    }

    private static Encoding EncodingOf(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xFF, 0xFE, 0, 0, ..] => new UTF32Encoding(bigEndian: false, byteOrderMark: false, throwOnInvalidCharacters: true),
        [0, 0, 0xFE, 0xFF, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: false, throwOnInvalidCharacters: true),
        // Without a mark the zero half of the first character tells: no text file begins with a character 0.
        [0xFF, 0xFE, ..] or [not 0, 0, ..] => new UnicodeEncoding(bigEndian: false, byteOrderMark: false, throwOnInvalidBytes: true),
        [0xFE, 0xFF, ..] or [0, not 0, ..] => new UnicodeEncoding(bigEndian: true, byteOrderMark: false, throwOnInvalidBytes: true),
        _ => new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true),
    };

    private static string WithoutMarks(string text) => text.Replace($"{Mark}", "", StringComparison.Ordinal);

    private static TextEncodingException Broken(ReadOnlySpan<byte> bytes, Encoding encoding)
    {
        if (encoding is not UTF8Encoding)
            return new TextEncodingException("the file begins as UTF-16 or UTF-32 and does not go on as such: it was cut off or joined from different files; save it as UTF-8");
        int line = 1;
        ReadOnlySpan<byte> rest = bytes;
        while (Rune.DecodeFromUtf8(rest, out Rune rune, out int length) == OperationStatus.Done)
        {
            line += rune.Value == '\n' ? 1 : 0;
            rest = rest[length..];
        }
        return new TextEncodingException($"line {line} has the byte 0x{rest[0]:x2}, which is not UTF-8: save the file as UTF-8");
    }
}
