using Etcd.Archive.Format;
using Etcd.Cli;

namespace Etcd.Restoring;

/// <summary>Times in the user's zone, in a form that <c>--at</c> reads.</summary>
internal sealed class LocalTime(Terminal terminal)
{
    public TimeZoneInfo Zone { get; } =
        terminal.Environment.TryGetValue("TZ", out string? name) && TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? named)
            ? named
            : TimeZoneInfo.Local;

    /// <summary>Rounded up to what is printed, so that the start of a span, as printed, lies inside it.</summary>
    public static Mark RoundUp(Mark mark) =>
        mark with { Time = DateTimeOffset.FromUnixTimeMilliseconds(mark.Time.AddTicks(9999).ToUnixTimeMilliseconds()) };

    /// <inheritdoc cref="TypedTime.Parse"/>
    public DateTimeOffset Parse(string typed) =>
        new TypedTime(TimeProvider.System.GetUtcNow(), Zone, note => terminal.Error.WriteLine($"note: {note}")).Parse(typed);

    public string Print(DateTimeOffset time) => TypedTime.Print(time, Zone);

    public string PrintSecond(DateTimeOffset time) => TypedTime.PrintSecond(TimeZoneInfo.ConvertTime(time, Zone));

    public string Print(Mark mark) => $"{Print(mark.Time)} (revision {mark.Revision})";
}
