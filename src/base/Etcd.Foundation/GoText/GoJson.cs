using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;

namespace Etcd.Foundation.GoText;

/// <summary>Pieces of JSON text spelled as Go's encoding/json spells them, for documents that must be equal byte for byte.</summary>
public static class GoJson
{
    private const int MaxCharacterBytes = 4;

    /// <summary>Longest string that is written at once. A writer that is asked for more than a block takes memory from outside its pool.</summary>
    private const int PieceLength = 4096;

    private static readonly SearchValues<char> s_special = SearchValues.Create(
        "\"\\<>&\u2028\u2029\0\x01\x02\x03\x04\x05\x06\x07\b\t\n\v\f\r\x0e\x0f\x10\x11\x12\x13\x14\x15\x16\x17\x18\x19\x1a\x1b\x1c\x1d\x1e\x1f");

    // The same in UTF-8, where U+2028 and U+2029 begin with 0xE2.
    private static readonly SearchValues<byte> s_maybeSpecial =
        SearchValues.Create([.. "\"\\<>&"u8, 0xE2, .. Enumerable.Range(0, 0x20).Select(static control => (byte)control)]);

    /// <summary>Writes a quoted string. Besides what JSON demands, <c>&lt;</c>, <c>&gt;</c>, <c>&amp;</c>, U+2028 and U+2029
    /// are escaped; other characters stay UTF-8; a lone surrogate becomes <c>\ufffd</c>.</summary>
    /// <param name="hasShortEscapes">As Go 1.22 and later: backspace and form feed are <c>\b</c> and <c>\f</c>, not <c>\u0008</c> and <c>\u000c</c>.</param>
    public static void WriteString(IBufferWriter<byte> output, ReadOnlySpan<char> value, bool hasShortEscapes = false)
    {
        if (TryWritePlainAscii(output, value))
            return;
        WriteAscii(output, "\""u8);
        while (!value.IsEmpty)
        {
            int plain = value.IndexOfAny(s_special);
            WritePlain(output, plain < 0 ? value : value[..plain]);
            if (plain < 0)
                break;
            WriteEscape(output, value[plain], hasShortEscapes);
            value = value[(plain + 1)..];
        }
        WriteAscii(output, "\""u8);
    }

    /// <summary>The text that <see cref="WriteString"/> writes.</summary>
    public static string Quote(string value, bool hasShortEscapes = false)
    {
        if (!value.AsSpan().ContainsAny(s_special) && !value.AsSpan().ContainsAnyInRange('\ud800', '\udfff'))
            return $"\"{value}\"";
        var output = new ArrayBufferWriter<byte>();
        WriteString(output, value, hasShortEscapes);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    /// <summary>The bytes that <see cref="WriteString"/> writes between the quotes, for text without lone surrogates.</summary>
    public static long LengthOf(ReadOnlySpan<char> value)
    {
        long bytes = Encoding.UTF8.GetByteCount(value);
        for (int at; (at = value.IndexOfAny(s_special)) >= 0; value = value[(at + 1)..])
            bytes += EscapeOverhead(value[at]);
        return bytes;
    }

    /// <summary>Writes valid UTF-8 as a quoted string, with the same escapes as for characters.</summary>
    public static void WriteUtf8(IBufferWriter<byte> output, ReadOnlySpan<byte> text)
    {
        WriteAscii(output, "\""u8);
        for (int at; (at = FindSpecial(text, out char special, out int bytes)) >= 0; text = text[(at + bytes)..])
        {
            output.Write(text[..at]);
            WriteEscape(output, special, hasShortEscapes: false);
        }
        output.Write(text);
        WriteAscii(output, "\""u8);
    }

    /// <summary>The bytes that <see cref="WriteUtf8"/> writes between the quotes.</summary>
    public static long LengthOfUtf8(ReadOnlySpan<byte> text)
    {
        long length = text.Length;
        for (int at; (at = FindSpecial(text, out char special, out int bytes)) >= 0; text = text[(at + bytes)..])
            length += EscapeOverhead(special);
        return length;
    }

    public static void WriteNumber(IBufferWriter<byte> output, ulong value)
    {
        Utf8Formatter.TryFormat(value, output.GetSpan(20), out int bytes);
        output.Advance(bytes);
    }

    public static void WriteNumber(IBufferWriter<byte> output, long value)
    {
        Utf8Formatter.TryFormat(value, output.GetSpan(20), out int bytes);
        output.Advance(bytes);
    }

    /// <summary>Writes text as it is: punctuation, names, literals.</summary>
    public static void WriteAscii(IBufferWriter<byte> output, ReadOnlySpan<byte> text) => output.Write(text);

    private static int EscapeOverhead(char special) =>
        special switch { '"' or '\\' or '\n' or '\r' or '\t' => 1, '\u2028' or '\u2029' => 3, _ => 5 };

    /// <returns>Where the first character is that needs an escape; -1 if there is none.</returns>
    private static int FindSpecial(ReadOnlySpan<byte> text, out char special, out int bytes)
    {
        for (int at = 0, skipped; (skipped = text[at..].IndexOfAny(s_maybeSpecial)) >= 0; at += bytes)
        {
            at += skipped;
            Rune.DecodeFromUtf8(text[at..], out Rune found, out bytes);
            special = (char)found.Value;
            if (s_special.Contains(special))
                return at;
        }
        (special, bytes) = (default, 0);
        return -1;
    }

    /// <summary>Nearly all strings have nothing to escape: they go out in one piece, quotes included.</summary>
    private static bool TryWritePlainAscii(IBufferWriter<byte> output, ReadOnlySpan<char> value)
    {
        if (value.Length > PieceLength || value.ContainsAny(s_special))
            return false;
        Span<byte> quoted = output.GetSpan(value.Length + 2)[..(value.Length + 2)];
        if (Ascii.FromUtf16(value, quoted[1..], out _) != OperationStatus.Done)
            return false;
        quoted[0] = quoted[^1] = (byte)'"';
        output.Advance(quoted.Length);
        return true;
    }

    private static void WritePlain(IBufferWriter<byte> output, ReadOnlySpan<char> value)
    {
        while (!value.IsEmpty)
        {
            int lone = IndexOfLoneSurrogate(value);
            ReadOnlySpan<char> whole = lone < 0 ? value : value[..lone];
            for (int taken; !whole.IsEmpty; whole = whole[taken..])
            {
                Utf8.FromUtf16(whole, output.GetSpan(MaxCharacterBytes), out taken, out int bytes);
                output.Advance(bytes);
            }
            if (lone < 0)
                return;
            WriteAscii(output, @"\ufffd"u8);
            value = value[(lone + 1)..];
        }
    }

    private static int IndexOfLoneSurrogate(ReadOnlySpan<char> value)
    {
        for (int i = value.IndexOfAnyInRange('\ud800', '\udfff'); i >= 0 && i < value.Length; i++)
        {
            if (!char.IsSurrogate(value[i]))
                continue;
            if (i + 1 == value.Length || !char.IsSurrogatePair(value[i], value[i + 1]))
                return i;
            i++;
        }
        return -1;
    }

    private static void WriteEscape(IBufferWriter<byte> output, char special, bool hasShortEscapes)
    {
        switch (special)
        {
            case '"':
                WriteAscii(output, "\\\""u8);
                break;
            case '\\':
                WriteAscii(output, "\\\\"u8);
                break;
            case '\n':
                WriteAscii(output, "\\n"u8);
                break;
            case '\r':
                WriteAscii(output, "\\r"u8);
                break;
            case '\t':
                WriteAscii(output, "\\t"u8);
                break;
            case '\b' when hasShortEscapes:
                WriteAscii(output, "\\b"u8);
                break;
            case '\f' when hasShortEscapes:
                WriteAscii(output, "\\f"u8);
                break;
            default:
                Span<byte> escape = output.GetSpan(6);
                "\\u"u8.CopyTo(escape);
                Utf8Formatter.TryFormat((ushort)special, escape[2..], out _, new StandardFormat('x', 4));
                output.Advance(6);
                break;
        }
    }
}
