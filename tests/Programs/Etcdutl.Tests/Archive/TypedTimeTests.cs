using System.Globalization;
using Etcd.Restoring;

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
    private static readonly DateTimeOffset s_now = new(2026, 12, 26, 23, 30, 0, TimeSpan.Zero);
    private static readonly TypedTime s_reader = new(s_now, s_zone, static _ => { });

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
    [InlineData("1798293900.500000", "12-26 14:05:00.5")]
    [InlineData("now", "12-26 23:30:00")]
    [InlineData("yesterday", "12-25 23:00:00")]
    [InlineData("Today", "12-26 23:00:00")]
    [InlineData("Sat Dec 26 14:05:00 UTC 2026", "12-26 14:05:00")]
    [InlineData("Wed Jul  1 14:05:00 CEST 2026", "07-01 12:05:00")]
    [InlineData("Sat Dec 26 02:05:00 PM EST 2026", "12-26 19:05:00")]
    [InlineData("Sat 26 Dec 2026 02:05:00 PM +03", "12-26 11:05:00")]
    [InlineData("Sat 26 Dec 14:05:00 GMT 2026", "12-26 14:05:00")]
    [InlineData("Sat, 26 Dec 2026 14:05:00 -0530", "12-26 19:35:00")]
    [InlineData("Sat Dec 26 14:05:00 2026 +0200", "12-26 12:05:00")]
    [InlineData("Dec 26 14:05:00 2026 GMT", "12-26 14:05:00")]
    [InlineData("December 26, 2026", "12-25 23:00:00")]
    [InlineData("Sat 2026-12-26 14:05:00 CET", "12-26 13:05:00")]
    [InlineData("since Sat 2026-12-26 14:05:00 JST; 5min ago", "12-26 05:05:00")]
    [InlineData("Dec 26 14:05:00.123456", "12-26 13:05:00.123456")]
    [InlineData("2026-12-26T14:05:00+0100", "12-26 13:05:00")]
    [InlineData("2026-12-26 14:05:00 +0300 +03", "12-26 11:05:00")]
    [InlineData("2026-12-26 14:05:00.123Z", "12-26 14:05:00.123")]
    [InlineData("2026-12-26 14:05:00.123 -05:00", "12-26 19:05:00.123")]
    [InlineData("20261226T140500.123Z", "12-26 14:05:00.123")]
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
    [InlineData("Sat Dec 26 14:05:00 IST 2026", "such as +05:30 or +02:00 or +01:00")]
    [InlineData("Mon Dec 26 14:05:00 UTC 2026", "is a Saturday, not a Monday")]
    [InlineData("Monday 14:05", "a weekday does not name one day")]
    [InlineData("Sa 26. Dez 14:05:00 CET 2026", "not a time")]
    public void Parse_NotOneMoment_SaysWhatToWrite(string typed, string message) =>
        Assert.Contains(message, Assert.Throws<FormatException>(() => s_reader.Parse(typed)).Message, StringComparison.Ordinal);

    [Fact]
    public void Parse_DateWithoutAYear_IsTheLastSuchDay() => Assert.Equal(2025, s_reader.Parse("Dec 30 14:05:00").Year);

    [Theory]
    [InlineData("Sat Dec 26 14:05:00 CST 2026", "CST is taken for this machine's zone: 2026-12-26 14:05:00 +08:00")]
    [InlineData("yesterday", "\"yesterday\" is 2026-12-26 00:00:00 +08:00")]
    public void Parse_WhatOthersReadDifferently_SaysHowItWasRead(string typed, string note)
    {
        List<string> notes = [];
        new TypedTime(s_now, TimeZoneInfo.CreateCustomTimeZone("Asia/Shanghai", TimeSpan.FromHours(8), "", "CST"), notes.Add).Parse(typed);
        Assert.Equal([note], notes);
    }
}
