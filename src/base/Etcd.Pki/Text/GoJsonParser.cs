using System.Globalization;
using System.Text;
using System.Text.Json;
using Etcd.Certificates.Errors;
using Etcd.Foundation.GoText;

namespace Etcd.Pki.Text;

/// <summary>Reads JSON text and says what is wrong with it in the words of Go's decoder, which users of cfssl know.</summary>
internal static class GoJsonParser
{
    /// <summary>Go allows 10 000 levels on its growing stack; no file of this toolkit needs more than ten.</summary>
    private const int MaxDepth = 500;

    private static ReadOnlySpan<byte> Blanks => " \t\r\n"u8;

    /// <param name="json">UTF-8.</param>
    /// <exception cref="PkiException">Not one JSON value; the message is Go's.</exception>
    public static GoJsonValue Parse(ReadOnlySpan<byte> json)
    {
        if (GoJsonSyntax.FindErrorInWhole(json, MaxDepth) is { } error)
            throw new PkiException(error.Text, FixFor(json, error.Position));
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth + 1 });
        reader.Read();
        return ReadValue(ref reader);
    }

    private static GoJsonValue ReadValue(ref Utf8JsonReader reader)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                var members = new List<KeyValuePair<string, GoJsonValue>>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
                {
                    string name = ReadText(in reader);
                    reader.Read();
                    members.Add(new(name, ReadValue(ref reader)));
                }
                return GoJsonValue.OfObject(members);
            case JsonTokenType.StartArray:
                var items = new List<GoJsonValue>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    items.Add(ReadValue(ref reader));
                return GoJsonValue.OfArray(items);
            case JsonTokenType.String:
                return GoJsonValue.OfString(ReadText(in reader));
            case JsonTokenType.Number:
                return GoJsonValue.OfNumber(Encoding.ASCII.GetString(reader.ValueSpan));
            case JsonTokenType.Null:
                return GoJsonValue.Null;
            default:
                return GoJsonValue.OfBoolean(reader.TokenType == JsonTokenType.True);
        }
    }

    /// <remarks>Compat: half a surrogate pair becomes U+FFFD; the framework's method throws.</remarks>
    private static string ReadText(in Utf8JsonReader reader)
    {
        ReadOnlySpan<byte> rest = reader.ValueSpan;
        if (!reader.ValueIsEscaped)
            return Encoding.UTF8.GetString(rest);
        var text = new StringBuilder();
        while (rest.IndexOf((byte)'\\') is var escape and >= 0)
        {
            text.Append(Encoding.UTF8.GetString(rest[..escape]));
            char letter = (char)rest[escape + 1];
            bool isCode = letter == 'u';
            text.Append(isCode ? (char)ushort.Parse(rest.Slice(escape + 2, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture) : Unescape(letter));
            rest = rest[(escape + (isCode ? 6 : 2))..];
        }
        text.Append(Encoding.UTF8.GetString(rest));
        return Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text.ToString()));
    }

    private static char Unescape(char letter) => letter switch
    {
        'b' => '\b',
        'f' => '\f',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        _ => letter,
    };

    private static string FixFor(ReadOnlySpan<byte> json, int position)
    {
        if (position == json.Length)
            return json.Trim(Blanks).IsEmpty ? "the JSON is empty" : "the JSON ends too early: a quote or a closing bracket is missing";
        ReadOnlySpan<byte> before = json[..position];
        int line = 1 + before.Count((byte)'\n');
        int column = position - (before.LastIndexOf((byte)'\n') + 1) + 1;
        return $"the JSON breaks at line {line.ToString(CultureInfo.InvariantCulture)}, column {column.ToString(CultureInfo.InvariantCulture)}{Habit(before, json[position])}";
    }

    /// <summary>Mistakes that people make because other notations allow it.</summary>
    private static string Habit(ReadOnlySpan<byte> before, byte wrong) => wrong switch
    {
        (byte)'}' or (byte)']' when before.TrimEnd(Blanks).EndsWith(","u8) => ": remove the comma before the bracket",
        (byte)'/' or (byte)'#' => ": JSON has no comments",
        (byte)'\'' => ": JSON takes double quotes only",
        _ => "",
    };
}
