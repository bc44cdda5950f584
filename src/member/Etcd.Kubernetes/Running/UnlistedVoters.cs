using Etcd.Foundation.Logging;
using Etcd.Server;
using Etcd.Server.Boot;

namespace Etcd.Kubernetes.Running;

/// <summary>Explains a quorum that is lost because the list of pods has shrunk and nobody has removed their members. Bitnami's chart 12
/// removes them in a hook, which <c>helm rollback</c> does not run. One caller at a time.</summary>
internal sealed class UnlistedVoters(IMember member, StatefulSet set, TimeProvider clock, Logger log)
{
    private readonly WaitReport _waiting = new(set, clock, log);

    public async Task ReportAsync(CancellationToken cancellationToken)
    {
        if (member.HasLeader)
            return;
        int replicas = await set.ReadReplicasAsync(cancellationToken);
        int?[] voters = [.. member.Cluster.Current.Voters.Select(voter => set.OrdinalOf(voter.Name))];
        int[] unlisted = [.. voters.OfType<int>().Where(ordinal => ordinal >= replicas).Order()];
        if (unlisted.Length == 0 || 2 * unlisted.Length < voters.Length)
            return;
        await _waiting.ReportAsync(
            new BootException(
                $"there is no quorum without {string.Join(", ", unlisted.Select(set.PodName))}, which the pod's settings do not list",
                $"if they were scaled away, as by helm rollback, go back to {unlisted[^1] + 1} replicas with helm upgrade --no-hooks. "
                    + "Remove their members before you scale down again (docs/deploy/bitnami.md)"),
            cancellationToken);
    }
}
