using System.Globalization;
using System.Text.RegularExpressions;

namespace Etcd.Restoring;

/// <summary>Reads a time as people type it, and as <c>date</c>, logs and this program print it. It guesses at nothing that has two
/// meanings.</summary>
/// <param name="zone">Of a time without a zone.</param>
/// <param name="tell">Is told how it has read what others may read differently.</param>
internal sealed partial class TypedTime(DateTimeOffset now, TimeZoneInfo zone, Action<string> tell)
{
    private const string Examples = "write \"2026-12-26 14:05\", 2026-12-26T14:05:00+01:00, \"yesterday 14:05\" or \"10m ago\"";
    private const int MatchMilliseconds = 10_000;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace;

    /// <summary>Writes a time in a form that <see cref="Parse"/> reads.</summary>
    public static string Print(DateTimeOffset time, TimeZoneInfo inZone) =>
        TimeZoneInfo.ConvertTime(time, inZone).ToString("yyyy-MM-dd HH:mm:ss.fff zzz", CultureInfo.InvariantCulture);

    /// <exception cref="FormatException">With the cause and what to write instead.</exception>
    public DateTimeOffset Parse(string typed)
    {
        string text = string.Join(' ', typed.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).Trim('"', '\'', '“', '”');
        try
        {
            if (text.Equals("now", StringComparison.OrdinalIgnoreCase))
                return now;
            if (Ago().Match(text) is { Success: true } ago)
                return now - Sum(ago);
            if (UnixSeconds().Match(text) is { Success: true } unix)
                return DateTimeOffset.FromUnixTimeSeconds(Number(unix, "seconds")) + Fraction(unix);
            // The other zone may be a day ahead.
            string numeric = WrittenDates.Normalize(text, now.UtcDateTime.AddDays(1), out DayOfWeek? weekday);
            if (numeric.Length > 0 && Calendar().Match(numeric) is { Success: true } calendar)
                return Read(calendar, weekday);
        }
        catch (Exception problem) when (problem is ArgumentException or OverflowException)
        {
            throw new FormatException($"there is no such date or time; {Examples}", problem);
        }
        throw new FormatException(
            DayOrMonthFirst().IsMatch(text) ? "write the year first, then month and day: \"2026-12-26 14:05\""
            : text.Length > 0 && text.All(char.IsAsciiDigit) ? $"for a revision write --rev {text}, for Unix seconds --at @{text}"
            : $"it is not a time; {Examples}");
    }

    private static long Number(Match match, string group) =>
        match.Groups[group].Success ? long.Parse(match.Groups[group].ValueSpan, CultureInfo.InvariantCulture) : 0;

    private static TimeSpan Fraction(Match match) =>
        new(long.Parse(match.Groups["fraction"].Value.PadRight(7, '0').AsSpan(0, 7), CultureInfo.InvariantCulture));

    private static TimeSpan Sum(Match ago)
    {
        TimeSpan sum = TimeSpan.Zero;
        foreach ((Capture count, Capture unit) in ago.Groups["count"].Captures.Zip(ago.Groups["unit"].Captures))
        {
            double times = char.IsAsciiDigit(count.Value[0]) ? double.Parse(count.ValueSpan, CultureInfo.InvariantCulture) : 1;
            sum += times * (char.ToLowerInvariant(unit.Value[0]) switch
            {
                's' => TimeSpan.FromSeconds(1),
                'm' => TimeSpan.FromMinutes(1),
                'h' => TimeSpan.FromHours(1),
                'd' => TimeSpan.FromDays(1),
                _ => TimeSpan.FromDays(7),
            });
        }
        return sum;
    }

    private DateTimeOffset Read(Match calendar, DayOfWeek? weekday)
    {
        DateTime wall = WallClock(calendar);
        if (weekday is not null && !calendar.Groups["year"].Success)
            throw new FormatException($"a weekday does not name one day; {Examples}");
        if (weekday is not null && weekday != wall.DayOfWeek)
            throw new FormatException($"that day of {wall.Year} is a {wall.DayOfWeek}, not a {weekday}");
        DateTimeOffset time = InZone(wall, calendar);
        // For journalctl "yesterday" is the start of that day, and for date it is 24 hours ago.
        if (!calendar.Groups["hour"].Success && !calendar.Groups["year"].Success)
            tell($"\"{calendar.Value}\" is {PrintSecond(time)}");
        else if (AbbreviationOf(calendar) is { } name && ZoneAbbreviations.OffsetsOf(name).Length > 1)
            tell($"{name} is taken for this machine's zone: {PrintSecond(time)}");
        return time;
    }

    public static string PrintSecond(DateTimeOffset time) => time.ToString("yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture);

    private DateTime WallClock(Match match)
    {
        DateTime day = match.Groups["year"].Success
            ? new DateTime((int)Number(match, "year"), (int)Number(match, "month"), (int)Number(match, "day"))
            : Today(match).AddDays(match.Groups["yesterday"].Success ? -1 : 0);
        int hour = (int)Number(match, "hour");
        if (match.Groups["half"] is { Success: true } half)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(hour, 12);
            hour = (hour % 12) + (half.Value is "p" or "P" ? 12 : 0);
        }
        return day + new TimeOnly(hour, (int)Number(match, "minute"), (int)Number(match, "second")).ToTimeSpan() + Fraction(match);
    }

    private DateTime Today(Match match) =>
        (OffsetOf(match) is { } offset ? now.ToOffset(offset) : TimeZoneInfo.ConvertTime(now, ZoneOf(match))).Date;

    private static string? AbbreviationOf(Match match) =>
        match.Groups["zone"] is { Success: true, Value: var name } && !name.Contains('/', StringComparison.Ordinal) ? name : null;

    /// <summary>CST and IST each name three zones. Such a name counts only if it is that of this machine's zone.</summary>
    private TimeSpan OffsetOf(string abbreviation)
    {
        TimeSpan[] offsets = ZoneAbbreviations.OffsetsOf(abbreviation);
        if (offsets is [var only])
            return only;
        if (((string[])[zone.StandardName, zone.DaylightName]).Contains(abbreviation, StringComparer.OrdinalIgnoreCase)
            && offsets.Intersect([zone.GetUtcOffset(now), zone.GetUtcOffset(now.AddMonths(-4)), zone.GetUtcOffset(now.AddMonths(-8))])
                .ToArray() is [var own])
            return own;
        string choices = offsets.Length == 0 ? "+01:00"
            : string.Join(" or ", offsets.Select(each => now.ToOffset(each).ToString("zzz", CultureInfo.InvariantCulture)));
        throw new FormatException($"\"{abbreviation}\" does not name one zone; write an offset such as {choices}, UTC, or Europe/Berlin");
    }

    private TimeSpan? OffsetOf(Match match)
    {
        if (AbbreviationOf(match) is { } abbreviation)
            return OffsetOf(abbreviation);
        if (!match.Groups["sign"].Success)
            return match.Groups["utc"].Success ? TimeSpan.Zero : null;
        TimeSpan offset = new TimeOnly((int)Number(match, "offsetHours"), (int)Number(match, "offsetMinutes")).ToTimeSpan();
        return match.Groups["sign"].Value == "+" ? offset : -offset;
    }

    private TimeZoneInfo ZoneOf(Match match)
    {
        if (match.Groups["zone"] is not { Success: true, Value: var name })
            return zone;
        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? named)
            ? named
            : throw new FormatException($"this machine does not know the zone {name}; write an offset such as +01:00");
    }

    private DateTimeOffset InZone(DateTime wall, Match match)
    {
        if (OffsetOf(match) is { } offset)
            return new DateTimeOffset(wall, offset);
        TimeZoneInfo meant = ZoneOf(match);
        // The offsets before and after any change of that day; the time exists once for each that is in force at it.
        var noon = new DateTimeOffset(wall, TimeSpan.Zero);
        DateTimeOffset[] readings =
        [
            .. new[] { noon.AddDays(-1), noon.AddDays(1) }.Select(meant.GetUtcOffset).Distinct()
                .Select(each => new DateTimeOffset(wall, each)),
        ];
        DateTimeOffset[] real = Array.FindAll(readings, reading => meant.GetUtcOffset(reading) == reading.Offset);
        if (real is [var only])
            return only;
        IEnumerable<string> choices = readings.Select(static each => $"\"{PrintSecond(each)}\"");
        string problem = real.Length == 0 ? "skipped that time" : "showed that time twice";
        throw new FormatException($"the clocks of {meant.Id} {problem}; write {string.Join(" or ", choices)}");
    }

    [GeneratedRegex(
        """
        ^(now\ ?)?-?\ ?
        ((?<count>[0-9]{1,9}(\.[0-9]+)?|an?(?=\ ))\ ?(?<unit>s|secs?|seconds?|(?-i:m)|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?)
         (?![a-z]),?\ ?(and\ )?)+
        (ago)?$
        """, Options, MatchMilliseconds)]
    private static partial Regex Ago();

    [GeneratedRegex(@"^(@|(?=[0-9]{10}\.))(?<seconds>[0-9]{1,18})([.,](?<fraction>[0-9]+))?$", Options, MatchMilliseconds)]
    private static partial Regex UnixSeconds();

    [GeneratedRegex(
        """
        ^((?<year>[0-9]{4})[-/.](?<month>[0-9]{1,2})[-/.](?<day>[0-9]{1,2})($|[t_\ ]|,\ )|(today|(?<yesterday>yesterday))($|,?\ ))?(at\ )?
        ((?<hour>[0-9]{1,2}):(?<minute>[0-9]{2})(:(?<second>[0-9]{2})([.,](?<fraction>[0-9]+))?)?(\ ?(?<half>[ap])m)?
         \ ?((?<utc>z|utc|gmt)
            |(utc|gmt)?(?<sign>[-+−])(?<offsetHours>[0-9]{1,2}?)(:?(?<offsetMinutes>[0-9]{2}))?(\ ([a-z]{3,5}|[-+][0-9]{2,4}))?
            |(?<zone>[a-z][a-z0-9_/+-]+))?)?$
        """, Options, MatchMilliseconds)]
    private static partial Regex Calendar();

    [GeneratedRegex(@"^[0-9]{1,2}[-/.][0-9]{1,2}[-/.]", Options, MatchMilliseconds)]
    private static partial Regex DayOrMonthFirst();
}
