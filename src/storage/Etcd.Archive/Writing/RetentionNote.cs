using System.Globalization;
using Etcd.Archive.Format;

namespace Etcd.Archive.Writing;

/// <summary>An object whose name says how much history one member is set to keep (docs/formats/archive.md#retention-notes).</summary>
/// <param name="Seconds">Zero keeps everything.</param>
public sealed record RetentionNote(ulong MemberId, long Seconds)
{
    private string Name => string.Create(CultureInfo.InvariantCulture, $"keep-1-{MemberId:x}-{Seconds}");

    public static RetentionNote Of(ulong memberId, TimeSpan period) => new(memberId, (long)Math.Max(0, Math.Ceiling(period.TotalSeconds)));

    /// <summary>The longest retention that one of the members has noted in a timeline.</summary>
    /// <param name="own">The caller's, which counts too.</param>
    /// <returns>Null if a member keeps everything.</returns>
    public static async Task<TimeSpan?> FindLongestAsync(
        IObjectStore store, ObjectNames names, IEnumerable<ulong> members, TimeSpan own, CancellationToken cancellationToken)
    {
        TimeSpan[] periods =
        [
            own,
            .. In(await store.ListAsync(names.Timeline, cancellationToken)).Where(note => members.Contains(note.MemberId))
                .Select(static note => TimeSpan.FromSeconds(note.Seconds)),
        ];
        return periods.Min() > TimeSpan.Zero ? periods.Max() : null;
    }

    /// <summary>Makes this the only note of its member.</summary>
    public async Task WriteAsync(IObjectStore store, ObjectNames names, CancellationToken cancellationToken)
    {
        RetentionNote[] own = [.. In(await store.ListAsync(names.Timeline, cancellationToken)).Where(note => note.MemberId == MemberId)];
        if (!own.Contains(this))
            await store.CreateAsync($"{names.Timeline}/{Name}", "\n"u8.ToArray(), cancellationToken);
        string[] outdated = [.. own.Where(note => note != this).Select(note => $"{names.Timeline}/{note.Name}")];
        await Leftovers.DeleteAsync(store, outdated, cancellationToken);
    }

    internal static bool IsNote(string name) => In([name]).Any();

    private static IEnumerable<RetentionNote> In(IEnumerable<string> names) => names.SelectMany(static name =>
        name.Split('-') is ["keep", "1", var member, var seconds]
        && ulong.TryParse(member, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
            ? ObjectNames.NumbersIn([seconds]).Where(static number => number < TimeSpan.MaxValue.TotalSeconds)
                .Select(number => new RetentionNote(id, number))
            : []);
}
