using System.Globalization;
using Etcdutl.Archive;

namespace Etcdutl.Tests.Archive;

public sealed class TypedTimeTests
{
    /// <summary>Central Europe, without needing the system's zone files.</summary>
    private static readonly TimeZoneInfo s_zone = TimeZoneInfo.CreateCustomTimeZone("Europe/Berlin", TimeSpan.FromHours(1), "", "", "",
    [
        TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue.Date, DateTime.MaxValue.Date, TimeSpan.FromHours(1),
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new DateTime(1, 1, 1, 2, 0, 0), 3, 5, DayOfWeek.Sunday),
            TimeZoneInfo.TransitionTime.CreateFloatingDateRule(new DateTime(1, 1, 1, 3, 0, 0), 10, 5, DayOfWeek.Sunday)),
    ]);

    // It is the 27th in that zone.
    private static readonly TypedTime s_reader = new(new DateTimeOffset(2026, 12, 26, 23, 30, 0, TimeSpan.Zero), s_zone);

    [Theory]
    [InlineData("2026-12-26T14:05:00Z", "12-26 14:05:00")]
    [InlineData("2026-12-26t14:05:00.123456789z", "12-26 14:05:00.1234567")]
    [InlineData("2026-12-26T14:05:00,5-05:30", "12-26 19:35:00.5")]
    [InlineData("2026-12-26 14:05", "12-26 13:05:00")]
    [InlineData("2026-07-01 14:05:09", "07-01 12:05:09")]
    [InlineData("2026-10-25 03:00", "10-25 02:00:00")]
    [InlineData("2026-10-25 02:30 +02:00", "10-25 00:30:00")]
    [InlineData(" \"2026/12/26\u00a0 2:05 PM\"\n", "12-26 13:05:00")]
    [InlineData("2026-12-26 12:05am", "12-25 23:05:00")]
    [InlineData("2026-12-26 14:05 UTC", "12-26 14:05:00")]
    [InlineData("2026-12-26 14:05 UTC+2", "12-26 12:05:00")]
    [InlineData("2026-12-26 14:05:00.25 +0100 CET", "12-26 13:05:00.25")]
    [InlineData("2026-12-26 14:05+10", "12-26 04:05:00")]
    [InlineData("2026-12-26", "12-25 23:00:00")]
    [InlineData("00:10", "12-26 23:10:00")]
    [InlineData("14:05Z", "12-26 14:05:00")]
    [InlineData("Yesterday at 14:05", "12-26 13:05:00")]
    [InlineData("10m ago", "12-26 23:20:00")]
    [InlineData("-90s", "12-26 23:28:30")]
    [InlineData("now-1.5h", "12-26 22:00:00")]
    [InlineData("1h30m ago", "12-26 22:00:00")]
    [InlineData("an hour ago", "12-26 22:30:00")]
    [InlineData("2 days, 5 Minutes ago", "12-24 23:25:00")]
    [InlineData("@1798293900.5", "12-26 14:05:00.5")]
    public void Parse_Time_IsThatMoment(string typed, string utc) =>
        Assert.Equal(DateTimeOffset.Parse($"2026-{utc}Z", CultureInfo.InvariantCulture), s_reader.Parse(typed));

    [Theory]
    [InlineData("2026-10-25 02:30", "twice; write \"2026-10-25 02:30:00 +02:00\" or \"2026-10-25 02:30:00 +01:00\"")]
    [InlineData("2026-03-29 02:30", "the clocks of Europe/Berlin skipped that time")]
    [InlineData("01/02/2026 14:05", "write the year first")]
    [InlineData("26.12.2026 14:05", "write the year first")]
    [InlineData("2026-12-26 14:05 CST", "\"CST\" does not name one zone")]
    [InlineData("2026-12-26 14:05 Mars/Olympus", "does not know the zone")]
    [InlineData("2026-02-30 14:05", "no such date")]
    [InlineData("2026-12-26 25:05", "no such date")]
    [InlineData("2026-12-26 14:05 pm", "no such date")]
    [InlineData("2026-12-26 14:05 +25:00", "no such date")]
    [InlineData("999999999 weeks ago", "no such date")]
    [InlineData("@1798293900000", "no such date")]
    [InlineData("4711", "--rev 4711")]
    [InlineData("1M ago", "not a time")]
    [InlineData("2 months ago", "not a time")]
    [InlineData("500ms ago", "not a time")]
    [InlineData("10 ago", "not a time")]
    [InlineData("yesterday", "not a time")]
    public void Parse_NotOneMoment_SaysWhatToWrite(string typed, string message) =>
        Assert.Contains(message, Assert.Throws<FormatException>(() => s_reader.Parse(typed)).Message, StringComparison.Ordinal);
}
