using Etcd.Foundation.Threading;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.Kubernetes.Running;

/// <summary>Without a record, pod 0 may begin a cluster while the others are scaled away with the data of an earlier one. Both may have
/// acknowledged writes by the time that they meet, so the smaller one stops, and a person decides.</summary>
internal sealed class RivalCluster(Member member, StatefulSet set, IPodCalls calls, TimeProvider clock)
{
    private const int RoundsPerFurtherLook = 5, MostAttempts = 3;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    public async Task WatchAsync(CancellationToken stopping)
    {
        for (int round = 1; ; round++)
        {
            await clock.DelayAligned(s_interval, stopping);
            if (await FindAsync(looksFurther: round % RoundsPerFurtherLook == 0, stopping) is { } rival)
                member.Stop(rival);
        }
    }

    /// <summary>Asks the pods that are not members.</summary>
    /// <param name="looksFurther">Also those that may have been added since this pod got its list, as many as would outnumber its
    /// cluster.</param>
    /// <returns>Why this member must stop; null if it need not.</returns>
    public async Task<BootException?> FindAsync(bool looksFurther, CancellationToken cancellationToken)
    {
        IReadOnlyList<StoredMember> members = member.Cluster.Current.Members;
        int pods = Math.Max(await set.ReadReplicasAsync(cancellationToken), looksFurther ? (2 * members.Count) + 1 : 0);
        int[] strangers = [.. Enumerable.Range(0, pods)
            .Where(pod => members.Count > 0 && pod != set.OwnOrdinal && !members.Any(other => set.OrdinalOf(other) == pod))];
        ulong[] ids = await AskClusterIdsAsync(strangers, cancellationToken);
        return ids.FirstOrDefault(id => IsOther(id) && ids.Count(id.Equals) > members.Count) is not 0 and var rival
            ? new BootException(
                $"this pod's data is of cluster {member.ClusterId:x}, and more pods run cluster {rival:x}",
                "to keep their data, delete this pod's volume claim and then the pod; to keep its own, do that with theirs")
            : null;
    }

    private bool IsOther(ulong clusterId) => clusterId != 0 && clusterId != member.ClusterId;

    /// <summary>With another cluster in sight, silent pods are asked again: one lost response must not let this pod serve.</summary>
    /// <returns>0 for each pod that stays silent.</returns>
    private async Task<ulong[]> AskClusterIdsAsync(int[] pods, CancellationToken cancellationToken)
    {
        var ids = new ulong[pods.Length];
        for (int attempt = 0; attempt < MostAttempts && (attempt == 0 || ids.Any(IsOther)); attempt++)
        {
            ids = await Task.WhenAll(pods.Zip(
                ids, (pod, id) => id != 0 ? Task.FromResult(id) : calls.AskClusterIdAsync(set.PeerUrlOf(pod), cancellationToken)));
        }
        return ids;
    }
}
