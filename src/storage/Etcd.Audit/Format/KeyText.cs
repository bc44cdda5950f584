using System.Buffers;
using System.Globalization;
using System.Text;

namespace Etcd.Audit.Format;

/// <summary>Any bytes as one string, and back (docs/formats/audit.md#keys-and-names).</summary>
public static class KeyText
{
    /// <summary>Most bytes of JSON for one byte of a key.</summary>
    internal const int MaxGrowth = 5;

    private static readonly SearchValues<byte> s_plain =
        SearchValues.Create([.. Enumerable.Range(' ', '~' - ' ' + 1).Where(static c => c is not ('"' or '\\'))
            .Select(static c => (byte)c)]);

    /// <summary>The bytes that a string of a line stands for.</summary>
    public static byte[] ToBytes(string text) => ToBytes(Encoding.UTF8.GetBytes(text));

    /// <inheritdoc cref="ToBytes(string)"/>
    public static byte[] ToBytes(ReadOnlySpan<byte> text)
    {
        byte[] bytes = text.ToArray();
        int length = 0;
        for (int i = 0; i < bytes.Length; i++, length++)
        {
            if (bytes.AsSpan(i) is [(byte)'\\', (byte)'x', _, _, ..]
                && byte.TryParse(bytes.AsSpan(i + 2, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out byte value))
            {
                (bytes[length], i) = (value, i + 3);
            }
            else
            {
                bytes[length] = bytes[i];
            }
        }
        return length == bytes.Length ? bytes : bytes[..length];
    }

    /// <summary>Writes what stands between the quotes of the JSON string.</summary>
    /// <returns>Bytes written.</returns>
    internal static int Write(ReadOnlySpan<byte> key, Span<byte> json)
    {
        int length = 0;
        while (key.IndexOfAnyExcept(s_plain) is >= 0 and var special)
        {
            key[..special].CopyTo(json[length..]);
            length += special;
            bool isText = Rune.DecodeFromUtf8(key[special..], out Rune rune, out int bytes) == OperationStatus.Done && rune.Value != '"'
                && rune.Value != '\\' && IsPrintable(rune);
            if (isText)
                length += rune.EncodeToUtf8(json[length..]);
            else
                length += WriteEscaped(key.Slice(special, bytes), json[length..]);
            key = key[(special + bytes)..];
        }
        key.CopyTo(json[length..]);
        return length + key.Length;
    }

    /// <summary>The others break lines, or change what a terminal shows.</summary>
    private static bool IsPrintable(Rune rune) => Rune.GetUnicodeCategory(rune)
        is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);

    private static int WriteEscaped(ReadOnlySpan<byte> bytes, Span<byte> json)
    {
        if (bytes is [(byte)'"'])
        {
            "\\\""u8.CopyTo(json);
            return 2;
        }
        int length = 0;
        foreach (byte value in bytes)
        {
            @"\\x"u8.CopyTo(json[length..]);
            value.TryFormat(json[(length + 3)..], out _, "x2", CultureInfo.InvariantCulture);
            length += 5;
        }
        return length;
    }
}
