using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace Etcd.Foundation;

/// <summary>A length of time in Go's notation (<c>43800h</c>, <c>1h2m3.5s</c>, <c>100ms</c>, <c>-5m</c>, <c>0s</c>), as flags,
/// configuration files, logs and answers use it.</summary>
/// <param name="Nanoseconds">About ±292 years.</param>
public readonly record struct GoDuration(long Nanoseconds)
{
    private const long NanosecondsPerTick = 100;
    private const long NanosecondsPerSecond = 1_000_000_000;
    private const long NanosecondsPerHour = 3600 * NanosecondsPerSecond;

    public bool IsZero => Nanoseconds == 0;

    public static GoDuration FromHours(long hours) => new(hours * NanosecondsPerHour);

    /// <summary>Longer spans than Go can hold become the longest one, as Go's own subtraction of times has it.</summary>
    public static GoDuration From(TimeSpan span) => new(span.Ticks switch
    {
        > long.MaxValue / NanosecondsPerTick => long.MaxValue,
        < long.MinValue / NanosecondsPerTick => long.MinValue,
        var ticks => ticks * NanosecondsPerTick,
    });

    /// <summary>The form that Go prints: <c>43800h0m0s</c>, <c>1.5s</c>, <c>10ms</c>, <c>0s</c>.</summary>
    public static string Format(TimeSpan span) => From(span).ToString();

    /// <summary>Rounded towards zero to .NET's 100 ns.</summary>
    public TimeSpan ToTimeSpan() => new(Nanoseconds / NanosecondsPerTick);

    /// <summary>Reads what Go's <c>time.ParseDuration</c> reads, rounded towards zero to 100 ns.</summary>
    public static bool TryParse(string text, out TimeSpan span)
    {
        bool isRead = TryParse(text, out GoDuration duration, out _);
        span = duration.ToTimeSpan();
        return isRead;
    }

    /// <summary>Reads one or more decimal numbers, each with a unit of ns, us, µs, ms, s, m or h; an optional sign in front.</summary>
    /// <param name="text">What to read.</param>
    /// <param name="duration">Zero if it cannot be read.</param>
    /// <param name="problem">Null, or the text that Go's <c>time.ParseDuration</c> has for the same mistake.</param>
    public static bool TryParse(string text, out GoDuration duration, [NotNullWhen(false)] out string? problem)
    {
        duration = default;
        ReadOnlySpan<char> rest = text;
        bool isNegative = rest.StartsWith("-");
        if (isNegative || rest.StartsWith("+"))
            rest = rest[1..];
        problem = rest.IsEmpty ? Invalid(text) : null;
        if (rest.IsEmpty || rest is "0")
            return problem is null;

        decimal total = 0;
        decimal most = (decimal)long.MaxValue + (isNegative ? 1 : 0);
        while (!rest.IsEmpty)
        {
            if (!TryTakePart(text, ref rest, out decimal part, out problem))
                return false;
            total += part;
            if (total > most)
            {
                problem = Invalid(text);
                return false;
            }
        }
        duration = new GoDuration((long)(isNegative ? -total : total));
        return true;
    }

    /// <summary>Go's form: <c>43800h0m0s</c>, <c>1.5s</c>, <c>10ms</c>, <c>0s</c>.</summary>
    public override string ToString()
    {
        if (Nanoseconds == 0)
            return "0s";
        ulong left = Nanoseconds < 0 ? (ulong)-(Nanoseconds + 1) + 1 : (ulong)Nanoseconds;
        string sign = Nanoseconds < 0 ? "-" : "";
        if (left < NanosecondsPerSecond)
        {
            (ulong scale, string unit) = left < 1000 ? (1UL, "ns") : left < 1_000_000 ? (1000UL, "µs") : (1_000_000UL, "ms");
            return sign + ((decimal)left / scale).ToString("0.######", CultureInfo.InvariantCulture) + unit;
        }
        ulong hours = left / NanosecondsPerHour;
        ulong minutes = left / (60 * NanosecondsPerSecond) % 60;
        string seconds = ((decimal)(left % (60 * NanosecondsPerSecond)) / NanosecondsPerSecond)
            .ToString("0.#########", CultureInfo.InvariantCulture);
        return hours > 0 ? $"{sign}{hours}h{minutes}m{seconds}s" : minutes > 0 ? $"{sign}{minutes}m{seconds}s" : $"{sign}{seconds}s";
    }

    // One number with its unit, in nanoseconds.
    private static bool TryTakePart(string text, ref ReadOnlySpan<char> rest, out decimal nanoseconds, [NotNullWhen(false)] out string? problem)
    {
        nanoseconds = 0;
        problem = Invalid(text);
        if (!TryTakeNumber(ref rest, out decimal number))
            return false;
        int unitLength = rest.IndexOfAny("0123456789.") is var next and >= 0 ? next : rest.Length;
        string unit = rest[..unitLength].ToString();
        if (unitLength == 0)
            problem = $"time: missing unit in duration {Quote(text)}";
        else if (UnitNanoseconds(unit) is not { } scale)
            problem = $"time: unknown unit {Quote(unit)} in duration {Quote(text)}";
        else if (number <= decimal.Floor(long.MaxValue / (decimal)scale) + 1) // Bounds every step, so that neither decimal nor long overflows.
        {
            nanoseconds = decimal.Floor(number * scale);
            rest = rest[unitLength..];
            problem = null;
        }
        return problem is null;
    }

    private static bool TryTakeNumber(ref ReadOnlySpan<char> rest, out decimal number)
    {
        int length = 0;
        int digits = 0;
        bool hasDot = false;
        while (length < rest.Length && (char.IsAsciiDigit(rest[length]) || (rest[length] == '.' && !hasDot)))
        {
            hasDot |= rest[length] == '.';
            digits += rest[length] == '.' ? 0 : 1;
            length++;
        }
        number = 0;
        if (digits == 0 || !decimal.TryParse(rest[..length], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out number))
            return false;
        rest = rest[length..];
        return true;
    }

    private static long? UnitNanoseconds(string unit) => unit switch
    {
        "ns" => 1,
        "us" or "µs" or "μs" => 1000, // Both spellings of micro: U+00B5 and U+03BC.
        "ms" => 1_000_000,
        "s" => NanosecondsPerSecond,
        "m" => 60 * NanosecondsPerSecond,
        "h" => NanosecondsPerHour,
        _ => null,
    };

    private static string Invalid(string text) => $"time: invalid duration {Quote(text)}";

    // Go's time package quotes on its own: everything outside printable ASCII becomes \xNN, byte by byte.
    private static string Quote(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (byte octet in Encoding.UTF8.GetBytes(text))
        {
            if (octet is >= 0x80 or < 0x20)
                quoted.Append("\\x").Append(octet.ToString("x2", CultureInfo.InvariantCulture));
            else if (octet is (byte)'"' or (byte)'\\')
                quoted.Append('\\').Append((char)octet);
            else
                quoted.Append((char)octet);
        }
        return quoted.Append('"').ToString();
    }
}
