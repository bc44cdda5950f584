using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Offline;

namespace Etcd.Restoring.Job;

/// <summary>Looks in an archive for signs that its cluster still runs. Clients would trust both that cluster and a restored one.</summary>
internal static class ArchiveActivity
{
    /// <summary>The longest time between two segments of a running cluster. An idle cluster writes every 10 s.</summary>
    private static readonly TimeSpan s_longestPause = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(500);

    /// <param name="seen">The timelines as they were at the timestamp <paramref name="since"/>.</param>
    /// <param name="isRival">Selects the timelines whose growth counts.</param>
    /// <exception cref="OfflineException">The archive has grown.</exception>
    public static async Task RequireSilenceAsync(
        IReadOnlyList<Timeline> seen, Func<Timeline, bool> isRival, long since, TimeProvider clock, CancellationToken cancellationToken)
    {
        IObjectStore store = seen[0].Reader.Store;
        DateTimeOffset last = seen.Max(static each => each.Head.Mark.Time);
        while (true)
        {
            bool hasWaited = clock.GetElapsedTime(since) > s_longestPause || clock.GetUtcNow() - last > s_longestPause;
            if ((await Timeline.ReadAllAsync(store, cancellationToken)).Where(isRival).FirstOrDefault(HasGrown) is { Name: var name })
            {
                throw new OfflineException(
                    $"the cluster is alive: it still writes to {store.Url} (timeline {name.Number}, cluster {name.ClusterId:x})",
                    "to replace it, stop all its members, or see docs/recover/replace-a-site.md if you cannot. "
                    + "To add this machine to it, run `etcdctl member invite NAME` there. "
                    + "For a drill, add --copy, and use another directory");
            }
            if (hasWaited)
                return;
            await Task.Delay(s_lookInterval, clock, cancellationToken);
        }

        bool HasGrown(Timeline present) => seen.All(before => before.End.Head.Hash != present.End.Head.Hash);
    }
}
