using System.Globalization;
using Etcd.Archive.Reading;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation;

namespace Etcd.Restoring.Job;

/// <summary>Names the changes that a restore has made to the clients, so that all members make the same.</summary>
/// <param name="Timeline">The timeline whose set-up was used.</param>
internal sealed record ClientEdit(int Timeline, uint Checksum);

/// <summary>All that members must agree on to restore one cluster from an archive. Given with <c>--point</c>, it does not depend on what
/// the archive has gained since the first member was restored.</summary>
/// <param name="Revision">The raised one.</param>
/// <param name="NextTimeline">The one that the restored cluster is to begin.</param>
internal sealed record RestorePoint(int Timeline, ulong Index, long Revision, int NextTimeline)
{
    public const long UsualBump = 1_000_000_000;

    /// <summary>Null if the clients are exactly those of the restored moment.</summary>
    public ClientEdit? Clients { get; init; }

    private string ClientsField => Clients is null ? "" : $"-{Clients.Timeline}.{Clients.Checksum:x8}";

    /// <summary>At least <paramref name="bump"/> higher, and round: a write that the archive gains between two members' restores then
    /// seldom changes it.</summary>
    public static long Raise(long highest, long bump) => highest <= (long.MaxValue / 2) - bump - UsualBump
        ? (highest + bump + UsualBump - 1) / UsualBump * UsualBump
        : throw CommandRun.BadArguments($"revision {highest} cannot be raised by {bump}: choose a smaller --bump-revision");

    /// <summary>Clients may have seen the highest revision of any timeline.</summary>
    public static RestorePoint After(IReadOnlyList<Timeline> timelines, int timeline, ulong index, long bump) =>
        new(timeline, index, Raise(HighestRevisionOf(timelines), bump), timelines[^1].Name.Number + 1);

    public static long HighestRevisionOf(IReadOnlyList<Timeline> timelines) => timelines
        .SelectMany(static each => each.Bases.Select(static start => start.Mark).Append(each.Head.Mark)).Max(static mark => mark.Revision);

    public static RestorePoint Parse(string text) =>
        text.Split('-') is [var timeline, var index, var revision, var next, .. { Length: < 2 } clients, _]
        && int.TryParse(timeline, CultureInfo.InvariantCulture, out int timelineNumber)
        && ulong.TryParse(index, CultureInfo.InvariantCulture, out ulong indexNumber)
        && long.TryParse(revision, CultureInfo.InvariantCulture, out long revisionNumber)
        && int.TryParse(next, CultureInfo.InvariantCulture, out int nextNumber)
            ? new RestorePoint(timelineNumber, indexNumber, revisionNumber, nextNumber) { Clients = ParseClients(clients) }
            : throw CommandRun.BadArguments($"--point {text} is not a point; copy it from the output of the first member's restore");

    /// <summary>The new cluster's ids derive from this.</summary>
    public string Token(string timelineId) =>
        string.Create(CultureInfo.InvariantCulture, $"restore {timelineId} {Index} {Revision} {NextTimeline}{ClientsField}");

    /// <summary>Ends with a checksum, which finds a slip in copying it, and another archive.</summary>
    public string Print(string timelineId) => string.Create(
        CultureInfo.InvariantCulture,
        $"{Timeline}-{Index}-{Revision}-{NextTimeline}{ClientsField}-{Crc32C.Update(0, GoString.Encode(Token(timelineId))):x8}");

    // A malformed field is left out, and the point's checksum then does not match.
    private static ClientEdit? ParseClients(string[] fields) =>
        fields is [var only] && only.Split('.') is [var timeline, var checksum]
        && int.TryParse(timeline, CultureInfo.InvariantCulture, out int number)
        && uint.TryParse(checksum, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint sum) ? new(number, sum) : null;
}
