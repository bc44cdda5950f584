using Etcd.Archive.Reading;
using Etcd.Restoring.Offline;

namespace Etcd.Restoring.Job;

/// <summary>Looks in an archive for signs that its cluster still runs. Clients would trust both that cluster and a restored one.</summary>
internal static class ArchiveActivity
{
    /// <summary>The longest time between two segments of a running cluster. An idle cluster writes every 10 s.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(15);

    /// <summary>A restored cluster writes its first segment 30 s after its start.</summary>
    private static readonly TimeSpan s_firstSegment = TimeSpan.FromSeconds(40);

    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(500);

    /// <param name="seen">The timelines as they were at the timestamp <paramref name="since"/>.</param>
    /// <param name="isRival">Selects the timelines whose growth counts.</param>
    /// <exception cref="OfflineException">The archive has grown.</exception>
    public static async Task RequireSilenceAsync(
        IReadOnlyList<Timeline> seen, Func<Timeline, bool> isRival, long since, TimeProvider clock, CancellationToken cancellationToken)
    {
        TimeSpan silence = clock.GetUtcNow() - seen.Max(static each => each.Head.Mark.Time);
        // The last mark may be ahead of this machine's clock.
        TimeSpan elapsed = clock.GetElapsedTime(since), watch = s_longestPause - (silence > elapsed ? silence : elapsed);
        if (await FindGrowingAsync(seen, isRival, watch, clock, cancellationToken) is { Name: var name })
        {
            throw new OfflineException(
                $"the cluster is alive: it still writes to {seen[0].Reader.Store.Url} (timeline {name.Number}, cluster {name.ClusterId:x})",
                "to replace it, stop all its members, or see docs/recover/replace-a-site.md if you cannot. "
                + "To add this machine to it, run `etcdctl member invite NAME` there. "
                + "For a drill, add --copy, and use another directory");
        }
    }

    /// <summary>Finds the running cluster that has replaced a fenced one.</summary>
    /// <param name="seen">The timelines as they are now.</param>
    /// <returns>Its timeline; null if no other cluster writes.</returns>
    public static Task<Timeline?> FindSuccessorAsync(
        IReadOnlyList<Timeline> seen, ulong fencedId, TimeProvider clock, CancellationToken cancellationToken) =>
        FindGrowingAsync(
            seen, each => each.Name.ClusterId != fencedId,
            seen[^1].Name.ClusterId == fencedId ? s_firstSegment : s_longestPause, clock, cancellationToken);

    private static async Task<Timeline?> FindGrowingAsync(
        IReadOnlyList<Timeline> seen, Func<Timeline, bool> isRival, TimeSpan watch, TimeProvider clock, CancellationToken cancellationToken)
    {
        for (long began = clock.GetTimestamp(); ; await Task.Delay(s_lookInterval, clock, cancellationToken))
        {
            bool hasWaited = clock.GetElapsedTime(began) >= watch;
            IReadOnlyList<Timeline> present = await Timeline.ReadAllAsync(seen[0].Reader.Store, cancellationToken);
            Timeline? grown = present.Where(isRival).FirstOrDefault(HasGrown);
            if (grown is not null || hasWaited)
                return grown;
        }

        bool HasGrown(Timeline now) => seen.All(before => before.End.Head.Hash != now.End.Head.Hash);
    }
}
