using System.Globalization;
using Etcd.Archive.Reading;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Foundation;

namespace Etcd.Restoring;

/// <summary>All that members must agree on to restore one cluster from an archive. Given with <c>--point</c>, it does not depend on what
/// the archive has gained since the first member was restored.</summary>
/// <param name="Revision">The raised one.</param>
/// <param name="NextTimeline">The one that the restored cluster is to begin.</param>
internal sealed record RestorePoint(int Timeline, ulong Index, long Revision, int NextTimeline)
{
    public const long UsualBump = 1_000_000_000;

    /// <summary>At least <paramref name="bump"/> higher, and round: a write that the archive gains between two members' restores then
    /// seldom changes it.</summary>
    public static long Raise(long highest, long bump) => highest <= (long.MaxValue / 2) - bump - UsualBump
        ? (highest + bump + UsualBump - 1) / UsualBump * UsualBump
        : throw CommandRun.BadArguments($"revision {highest} cannot be raised by {bump}: choose a smaller --bump-revision");

    /// <summary>Clients may have seen the highest revision of any timeline.</summary>
    public static RestorePoint After(IReadOnlyList<Timeline> timelines, int timeline, ulong index, long bump)
    {
        long highest = timelines.SelectMany(static each => each.Bases.Select(static start => start.Mark).Append(each.Head.Mark))
            .Max(static mark => mark.Revision);
        return new RestorePoint(timeline, index, Raise(highest, bump), timelines[^1].Name.Number + 1);
    }

    public static RestorePoint Parse(string text) =>
        text.Split('-') is [var timeline, var index, var revision, var next, _]
        && int.TryParse(timeline, CultureInfo.InvariantCulture, out int timelineNumber)
        && ulong.TryParse(index, CultureInfo.InvariantCulture, out ulong indexNumber)
        && long.TryParse(revision, CultureInfo.InvariantCulture, out long revisionNumber)
        && int.TryParse(next, CultureInfo.InvariantCulture, out int nextNumber)
            ? new RestorePoint(timelineNumber, indexNumber, revisionNumber, nextNumber)
            : throw CommandRun.BadArguments($"--point {text} is not a point; copy it from the output of the first member's restore");

    /// <summary>The new cluster's ids derive from this.</summary>
    public string Token(string timelineId) =>
        string.Create(CultureInfo.InvariantCulture, $"restore {timelineId} {Index} {Revision} {NextTimeline}");

    /// <summary>Ends with a checksum, which finds a slip in copying it, and another archive.</summary>
    public string Print(string timelineId) => string.Create(
        CultureInfo.InvariantCulture,
        $"{Timeline}-{Index}-{Revision}-{NextTimeline}-{Crc32C.Update(0, GoString.Encode(Token(timelineId))):x8}");
}
