using System.Globalization;
using System.Text.RegularExpressions;

namespace Etcd.Restoring;

/// <summary>Rewrites dates with names of months, and those in the names of our files, as <c>2026-12-26 14:05:00 ZONE</c>.</summary>
internal static partial class WrittenDates
{
    private const int MatchMilliseconds = 10_000;
    private const RegexOptions Options = RegexOptions.ExplicitCapture | RegexOptions.IgnoreCase | RegexOptions.IgnorePatternWhitespace;

    /// <param name="today">A date without a year, as journalctl prints it, is the last such day.</param>
    /// <param name="weekday">That the text began with.</param>
    /// <returns>Any other text as it is, without its weekday.</returns>
    public static string Normalize(string text, DateTime today, out DayOfWeek? weekday)
    {
        // systemctl status: "since Sat 2026-12-26 14:05:00 CET; 5min ago".
        text = Status().Match(text) is { Success: true } status ? status.Groups["time"].Value : text;
        weekday = null;
        if (text.Split(' ', 2) is [var first, var rest] && IndexOf(DateTimeFormatInfo.InvariantInfo.DayNames, first) is >= 0 and var day)
            (weekday, text) = ((DayOfWeek)day, rest);
        if (Compact().Match(text) is { Success: true } stamp)
            return stamp.Result("${year}-${month}-${day} ${hour}:${minute}:${second}${rest}");
        if (Named().Match(text) is not { Success: true } named
            || IndexOf(DateTimeFormatInfo.InvariantInfo.MonthNames, named.Groups["month"].Value) + 1 is not (> 0 and var month))
            return text;
        int dayOfMonth = int.Parse(named.Groups["day"].ValueSpan, CultureInfo.InvariantCulture);
        bool isPast = (month, dayOfMonth).CompareTo((today.Month, today.Day)) <= 0;
        string year = named.Groups["year"].Success ? named.Groups["year"].Value
            : (today.Year - (isPast ? 0 : 1)).ToString(CultureInfo.InvariantCulture);
        return named.Result($"{year}-{month}-${{day}} ${{time}} ${{zone}}").TrimEnd();
    }

    private static int IndexOf(string[] names, string word) => word.TrimEnd(',', '.') is { Length: >= 3 } start
        ? Array.FindIndex(names, name => name.StartsWith(start, StringComparison.OrdinalIgnoreCase))
        : -1;

    [GeneratedRegex(@"^(since\ )?(?<time>[^;]+)(;[^;]*\ (ago|left))?$", Options, MatchMilliseconds)]
    private static partial Regex Status();

    [GeneratedRegex(
        """
        ^(?<year>[0-9]{4})(?<month>[0-9]{2})(?<day>[0-9]{2})t(?<hour>[0-9]{2})(?<minute>[0-9]{2})(?<second>[0-9]{2})(?<rest>.*)$
        """, Options, MatchMilliseconds)]
    private static partial Regex Compact();

    [GeneratedRegex(
        """
        ^((?<month>[a-z]{3,9})\.?\ (?<day>[0-9]{1,2})|(?<day>[0-9]{1,2})\.?\ (?<month>[a-z]{3,9})\.?),?
        (\ (?<year>[0-9]{4}),?)?
        ((\ at)?\ (?<time>[0-9]{1,2}:[0-9:.,]+(\ ?[ap]m)?)
         (?(year)|(\ (?<year>[0-9]{4}))?)
         (\ (?<zone>[-+a-z][^\ ]*))?
         (?(year)|(\ (?<year>[0-9]{4}))?))?$
        """, Options, MatchMilliseconds)]
    private static partial Regex Named();
}
