using Etcd.Archive;
using Etcd.Archive.Forks;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Encryption;
using Etcd.Restoring.Offline;

namespace Etcd.Restoring.Job;

/// <summary>Fences every cluster that has written a restore's archive, because any of them may return.</summary>
/// <param name="timelines">Oldest first.</param>
/// <param name="id">The result of <see cref="NewId"/>.</param>
/// <param name="member">Names the restored member to the old cluster's operator.</param>
/// <param name="leaveUndone">Gets each earlier cluster that has no fence afterwards.</param>
internal sealed class OldClusterFence(IReadOnlyList<Timeline> timelines, string id, string member, Keyring keys, Action<string> leaveUndone)
{
    /// <summary>The time is a part of it, because a restore may be repeated exactly after its fence was lifted.</summary>
    public static string NewId(ulong owner, TimeProvider clock) => $"{owner:x16}{clock.GetUtcNow().UtcTicks:x}";

    public static bool IsOf(Fence fence, ulong owner) => fence.Id.StartsWith($"{owner:x16}", StringComparison.Ordinal);

    /// <returns>The numbers of the fenced timelines. An earlier one may need a former key, and is then left out.</returns>
    /// <exception cref="OfflineException">The newest timeline could not be fenced, and no other was tried.</exception>
    public async Task<IReadOnlyList<int>> WriteAsync(CancellationToken cancellationToken)
    {
        List<int> fenced = [];
        foreach (Timeline timeline in timelines.Reverse())
        {
            try
            {
                await Fences.WriteAsync(timeline, id, member, keys, cancellationToken);
                fenced.Insert(0, timeline.Name.Number);
            }
            catch (Exception failure) when (failure is ArchiveException or KeyException)
            {
                string problem = $"cannot fence the cluster of timeline {timeline.Name.Number}: {failure.Message}";
                if (fenced.Count == 0)
                {
                    throw new OfflineException(
                        problem,
                        $"{RestoreJob.Explain(failure)!.Fix}. Or add --no-fence, and keep the old cluster down yourself",
                        failure);
                }
                if (!await IsFencedAsync(timeline, cancellationToken))
                    leaveUndone($"{problem}; make sure that it stays down");
            }
        }
        return fenced;
    }

    private static async Task<bool> IsFencedAsync(Timeline timeline, CancellationToken cancellationToken)
    {
        try
        {
            return await timeline.Reader.Store.ReadAsync(timeline.Reader.Names.Fence, mostBytes: 1, cancellationToken) is not null;
        }
        catch (ArchiveException)
        {
            return false;
        }
    }
}
