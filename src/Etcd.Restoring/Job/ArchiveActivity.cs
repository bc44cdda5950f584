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

    public static void WarnIfRecent(Timeline? timeline, RestoreContext context)
    {
        if (timeline is not null && context.Clock.GetUtcNow() - timeline.Head.Mark.Time is var age && age < s_longestPause)
        {
            age = age > TimeSpan.Zero ? age : TimeSpan.Zero; // The writer's clock is ahead.
            context.Warn($"timeline {timeline.Name.Number} was written {age.TotalSeconds:0} s ago. If a member of the old cluster "
                + "still runs, stop it and repeat this: its later writes would be missing, and the restored cluster could not archive");
        }
    }

    /// <param name="seen">The timelines as they were at the timestamp <paramref name="since"/>.</param>
    /// <exception cref="OfflineException">The archive has grown.</exception>
    public static async Task RequireSilenceAsync(
        IObjectStore store, IReadOnlyList<Timeline> seen, long since, TimeProvider clock, CancellationToken cancellationToken)
    {
        DateTimeOffset last = seen.Max(static each => each.Head.Mark.Time);
        while (true)
        {
            bool hasWaited = clock.GetElapsedTime(since) > s_longestPause || clock.GetUtcNow() - last > s_longestPause;
            if ((await Timeline.ReadAllAsync(store, cancellationToken)).FirstOrDefault(HasGrown) is { Name: var name })
            {
                throw new OfflineException(
                    $"the cluster is alive: it still writes to {store.Url} (timeline {name.Number}, cluster {name.ClusterId:x})",
                    "to replace it, stop all its members, or see docs/recover/replace-a-site.md if you cannot. "
                    + "To add this machine to it, run `etcdctl member invite NAME` there. "
                    + "For a drill, run `etcd init --from` with --copy --dir drill");
            }
            if (hasWaited)
                return;
            await Task.Delay(s_lookInterval, clock, cancellationToken);
        }

        bool HasGrown(Timeline present) => seen.All(before => before.End.Head.Hash != present.End.Head.Hash);
    }
}
