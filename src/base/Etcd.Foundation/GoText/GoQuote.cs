using System.Buffers;
using System.Globalization;
using System.Text;

namespace Etcd.Foundation.GoText;

/// <summary>Text in quotes as Go's <c>%q</c> writes it.</summary>
public static class GoQuote
{
    public static string Of(string text) => Of(Encoding.UTF8.GetBytes(text));

    /// <param name="bytes">Usually UTF-8; other bytes are written as <c>\xNN</c>.</param>
    public static string Of(ReadOnlySpan<byte> bytes)
    {
        var quoted = new StringBuilder(bytes.Length + 2).Append('"');
        while (!bytes.IsEmpty)
        {
            bool isValid = Rune.DecodeFromUtf8(bytes, out Rune rune, out int used) == OperationStatus.Done;
            if (isValid)
                Append(quoted, rune);
            else
                quoted.Append($"\\x{bytes[0]:x2}");
            bytes = bytes[(isValid ? used : 1)..];
        }
        return quoted.Append('"').ToString();
    }

    private static void Append(StringBuilder quoted, Rune rune)
    {
        int simple = "\a\b\f\n\r\t\v\\\"".IndexOf((char)rune.Value, StringComparison.Ordinal);
        if (simple >= 0 && rune.Value < 0x80)
            quoted.Append('\\').Append("abfnrtv\\\""[simple]);
        else if (IsPrintable(rune))
            quoted.Append(rune.ToString());
        else if (rune.Value < 0x80)
            quoted.Append($"\\x{rune.Value:x2}");
        else
            quoted.Append(rune.Value < 0x10000 ? $"\\u{rune.Value:x4}" : $"\\U{rune.Value:x8}");
    }

    // strconv.IsPrint: letters, marks, numbers, punctuation, symbols, and of all spaces only the ASCII one.
    private static bool IsPrintable(Rune rune) => rune.Value == ' ' || Rune.GetUnicodeCategory(rune) is not (
        UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.Surrogate or UnicodeCategory.PrivateUse
        or UnicodeCategory.OtherNotAssigned or UnicodeCategory.SpaceSeparator or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);
}
