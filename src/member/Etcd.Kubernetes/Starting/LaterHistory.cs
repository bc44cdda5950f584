using System.Globalization;
using Etcd.Archive;
using Etcd.Archive.Reading;
using Etcd.Restoring.Offline;

namespace Etcd.Kubernetes.Starting;

/// <summary>Keeps the settings of one restore from being used again at the next loss, which would discard all writes in between.</summary>
/// <remarks>The restored cluster has begun a timeline of its own by then. The consent names that timeline, so it is valid once.</remarks>
internal static class LaterHistory
{
    /// <param name="restored">The timeline that the settings select.</param>
    /// <exception cref="OfflineException">The cluster's own archive ends with another timeline.</exception>
    public static async Task RejectDiscardAsync(IBackupSources sources, Timeline restored, CancellationToken cancellationToken)
    {
        if (sources.ArchiveUrl.Length == 0)
            return;
        using IObjectStore own = sources.OpenStore(sources.ArchiveUrl);
        if (await Timeline.ReadAllAsync(own, cancellationToken) is not [.., var newest] || newest.Name == restored.Name)
            return;
        string number = newest.Name.Number.ToString(CultureInfo.InvariantCulture);
        if (sources.DiscardedTimeline != number)
        {
            throw new OfflineException(
                $"that would discard timeline {number} of the cluster's archive, which has writes until {newest.Head.Mark.Time:u}",
                "to keep them, give restore.from the value of archive.url, and remove the other values of an earlier restore. "
                    + $"To discard them, set restore.discard={number} (--statefulset-restore-discard)");
        }
    }
}
