using System.Globalization;

namespace Etcd.Foundation.GoText;

/// <summary>Says what is wrong with a JSON text, in the words of Go's encoding/json, which people search for.</summary>
/// <remarks>It builds no value: another reader does that, before or after.</remarks>
public ref struct GoJsonSyntax
{
    private const string BeginningOfValue = "looking for beginning of value", BeginningOfKey = "looking for beginning of object key string";

    private readonly ReadOnlySpan<byte> _json;
    private readonly string _tooShort;
    private int _next;

    private GoJsonSyntax(ReadOnlySpan<byte> json, string tooShort)
    {
        _json = json;
        _tooShort = tooShort;
    }

    /// <param name="json">What follows its first value is not looked at.</param>
    /// <param name="tooShort">What Go says of a text that ends too early: its decoder of streams and its function for whole texts differ.</param>
    /// <param name="maxDepth">Levels of nesting that are accepted.</param>
    /// <returns>Null if nothing is wrong.</returns>
    public static string? FindError(ReadOnlySpan<byte> json, string tooShort = "unexpected EOF", int maxDepth = int.MaxValue) =>
        new GoJsonSyntax(json, tooShort).ReadValues(maxDepth);

    /// <summary>As Go's function for whole texts, after whose value nothing may follow.</summary>
    /// <param name="maxDepth">Levels of nesting that are accepted.</param>
    /// <returns>Null if nothing is wrong.</returns>
    public static GoJsonError? FindErrorInWhole(ReadOnlySpan<byte> json, int maxDepth)
    {
        var syntax = new GoJsonSyntax(json, "unexpected end of JSON input");
        string? problem = syntax.ReadValues(maxDepth);
        if (problem is null)
        {
            syntax.SkipBlanks();
            problem = syntax._next < json.Length ? syntax.Unexpected("after top-level value") : null;
        }
        return problem is null ? null : new GoJsonError(problem, Math.Min(syntax._next, json.Length));
    }

    /// <summary>Not recursive: the text may be nested as deep as it is long.</summary>
    private string? ReadValues(int maxDepth)
    {
        var isObject = new Stack<bool>();
        while (true)
        {
            SkipBlanks();
            if (isObject.TryPeek(out bool inObject) && inObject)
            {
                if (ReadKey() is { } problem)
                    return problem;
                SkipBlanks();
            }
            byte first = Peek();
            if (first is (byte)'{' or (byte)'[')
            {
                _next++;
                SkipBlanks();
                if (Peek() != (first == '{' ? '}' : ']'))
                {
                    isObject.Push(first == '{');
                    if (isObject.Count > maxDepth)
                        return "exceeded max depth";
                    continue;
                }
                _next++;
            }
            else if (ReadScalar(first) is { } problem)
            {
                return problem;
            }
            // A value has ended, and with it perhaps those around it.
            while (true)
            {
                if (!isObject.TryPeek(out inObject))
                    return null;
                SkipBlanks();
                if (Peek() == ',')
                    break;
                if (Peek() != (inObject ? '}' : ']'))
                    return Unexpected(inObject ? "after object key:value pair" : "after array element");
                _next++;
                isObject.Pop();
            }
            _next++;
        }
    }

    private string? ReadKey()
    {
        if (Peek() != '"')
            return Unexpected(BeginningOfKey);
        if (ReadText() is { } problem)
            return problem;
        SkipBlanks();
        if (Peek() != ':')
            return Unexpected("after object key");
        _next++;
        return null;
    }

    private string? ReadScalar(byte first) => first switch
    {
        (byte)'"' => ReadText(),
        (byte)'t' => ReadLiteral("true"),
        (byte)'f' => ReadLiteral("false"),
        (byte)'n' => ReadLiteral("null"),
        (byte)'-' or (>= (byte)'0' and <= (byte)'9') => ReadNumber(),
        _ => Unexpected(BeginningOfValue),
    };

    private string? ReadText()
    {
        for (_next++; _next < _json.Length; _next++)
        {
            switch (_json[_next])
            {
                case (byte)'"':
                    _next++;
                    return null;
                case < 0x20:
                    return Unexpected("in string literal");
                case (byte)'\\':
                    _next++;
                    if (Peek() == 'u')
                    {
                        for (int i = 0; i < 4; i++)
                        {
                            _next++;
                            if (!char.IsAsciiHexDigit((char)Peek()))
                                return Unexpected("in \\u hexadecimal character escape");
                        }
                    }
                    else if (!"\"\\/bfnrt"u8.Contains(Peek()))
                    {
                        return Unexpected("in string escape code");
                    }
                    break;
            }
        }
        return _tooShort;
    }

    private string? ReadLiteral(string literal)
    {
        foreach (char expected in literal)
        {
            if (Peek() != expected)
                return Unexpected($"in literal {literal} (expecting '{expected}')");
            _next++;
        }
        return null;
    }

    private string? ReadNumber()
    {
        if (Peek() == '-')
            _next++;
        if (Peek() == '0')
            _next++; // No digit may follow; the next token reports one.
        else if (!SkipDigits())
            return Unexpected("in numeric literal");
        if (Peek() == '.')
        {
            _next++;
            if (!SkipDigits())
                return Unexpected("after decimal point in numeric literal");
        }
        if (Peek() is (byte)'e' or (byte)'E')
        {
            _next++;
            if (Peek() is (byte)'+' or (byte)'-')
                _next++;
            if (!SkipDigits())
                return Unexpected("in exponent of numeric literal");
        }
        return null;
    }

    private bool SkipDigits()
    {
        int start = _next;
        while (char.IsAsciiDigit((char)Peek()))
            _next++;
        return _next > start;
    }

    private void SkipBlanks()
    {
        while (Peek() is (byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n')
            _next++;
    }

    /// <summary>The next byte; 0, which no JSON has, at the end.</summary>
    private readonly byte Peek() => _next < _json.Length ? _json[_next] : (byte)0;

    private readonly string Unexpected(string where) => _next >= _json.Length ? _tooShort : $"invalid character {Quote((char)_json[_next])} {where}";

    /// <remarks>Compat: Go takes each byte for a Latin-1 character.</remarks>
    private static string Quote(char octet) => octet switch
    {
        '\'' => @"'\''",
        '\\' => @"'\\'",
        '\a' => @"'\a'",
        '\b' => @"'\b'",
        '\f' => @"'\f'",
        '\n' => @"'\n'",
        '\r' => @"'\r'",
        '\t' => @"'\t'",
        '\v' => @"'\v'",
        < ' ' or '\x7f' => string.Create(CultureInfo.InvariantCulture, $"'\\x{(int)octet:x2}'"),
        (>= '\x80' and <= '\xa0') or '\xad' => string.Create(CultureInfo.InvariantCulture, $"'\\u{(int)octet:x4}'"),
        _ => $"'{octet}'",
    };
}

/// <summary>What is wrong with a JSON text.</summary>
/// <param name="Text">In Go's words.</param>
/// <param name="Position">Offset of the byte that is wrong; the length of the text if it ends too early.</param>
public readonly record struct GoJsonError(string Text, int Position);
