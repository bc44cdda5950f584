using System.Text;
using System.Text.Unicode;

namespace Etcd.Foundation.Files;

/// <summary>Decodes the text files that people edit: UTF-8, or the encoding that a byte-order mark names.</summary>
/// <remarks>Other bytes are rejected with their line. Which letters they mean would be a guess, and a wrong guess would end up in a
/// folder's name or in a certificate.</remarks>
public static class TextFile
{
    /// <summary>Reads and decodes a whole file, of at most <see cref="InputLimit.Settings"/>.</summary>
    /// <exception cref="TextEncodingException">It is not valid text.</exception>
    /// <exception cref="IOException">The file cannot be read; <see cref="UnauthorizedAccessException"/> where this user may
    /// not.</exception>
    public static string Read(string path) => Decode(InputLimit.Settings.Read(path));

    /// <summary>The text, with each line ended by <c>\n</c>.</summary>
    /// <exception cref="TextEncodingException">It is not valid text.</exception>
    public static string Decode(ReadOnlySpan<byte> bytes) =>
        DecodeStrictly(bytes).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>Never fails, because notes in any encoding may stand around the blocks. A bundle is made by joining files, so each of its
    /// blocks may begin with a byte-order mark.</summary>
    public static string DecodePem(ReadOnlySpan<byte> bytes) => DecodeLeniently(bytes).Replace("\uFEFF", "", StringComparison.Ordinal);

    /// <summary>For JSON parsers, which take UTF-8 with any line ends.</summary>
    /// <exception cref="TextEncodingException">It is not valid text.</exception>
    public static byte[] ToUtf8(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetBytes(DecodeStrictly(bytes));

    /// <summary>For files whose comments may be in any encoding. Invalid bytes become U+FFFD.</summary>
    public static string DecodeLeniently(ReadOnlySpan<byte> bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes.ToArray()), Encoding.UTF8);
        return reader.ReadToEnd();
    }

    /// <summary>In valid UTF-8, U+FFFD is a letter like any other. No text has a zero.</summary>
    private static string DecodeStrictly(ReadOnlySpan<byte> bytes)
    {
        string text = DecodeLeniently(bytes);
        int invalid = text.AsSpan().IndexOfAny(Utf8.IsValid(bytes) ? "\0" : "\0\uFFFD");
        return invalid < 0 ? text : throw new TextEncodingException(
            $"line {text.AsSpan(0, invalid).Count('\n') + 1} has bytes that are not UTF-8 text: save the file as UTF-8");
    }
}
