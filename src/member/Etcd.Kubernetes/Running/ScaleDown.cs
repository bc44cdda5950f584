using Etcd.Foundation.Logging;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.Kubernetes.Running;

/// <summary>Takes the members beyond the replicas out of the cluster without failing a request. One caller at a time.</summary>
/// <remarks>A removed member fails the requests that it has. So the Service drops its pod first, then the member sends the clients away
/// that are still connected, and then the leader removes it. All of that must fit into the pod's preStop hook.</remarks>
/// <param name="drainClientsAsync">Closes the client port for good, and lets the requests finish.</param>
internal sealed class ScaleDown(Member member, StatefulSet set, Func<Task> drainClientsAsync, TimeProvider clock, Logger log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    // From the moment at which this member saw the new size. Another may have seen it one interval later.
    private static readonly TimeSpan s_untilDrain = TimeSpan.FromSeconds(2), s_untilRemoval = TimeSpan.FromSeconds(3.5);

    private (int Replicas, long Since) _size;
    private bool _hasDrained;

    /// <summary>Called every <see cref="Interval"/>. No replicas means a pause, not an end.</summary>
    public async Task StepAsync(CancellationToken cancellationToken)
    {
        bool leads = member.LeaderId == member.MemberId;
        int replicas = leads || set.OwnOrdinal > 0 ? await set.Cached.ReadReplicasAsync(cancellationToken) : 0;
        if (replicas != _size.Replicas)
            _size = (replicas, clock.GetTimestamp());
        if (replicas == 0)
            return;
        TimeSpan age = clock.GetElapsedTime(_size.Since);
        if (set.OwnOrdinal >= replicas && age >= s_untilDrain)
        {
            _hasDrained = true;
            // A slow request must not keep a leader from the removals until its pod has ended.
            await Task.WhenAny(drainClientsAsync(), Task.Delay(Interval, clock, cancellationToken));
        }
        else if (set.OwnOrdinal < replicas && _hasDrained)
        {
            member.Stop(new BootException("this pod was scaled away and is wanted again", "wait: it serves clients after its restart"));
        }
        if (leads && age >= s_untilRemoval)
            await RemoveSurplusAsync(replicas, cancellationToken);
    }

    /// <summary>The checks of every membership change keep the quorum.</summary>
    private async Task RemoveSurplusAsync(int replicas, CancellationToken cancellationToken)
    {
        // Those that are down come first, and the leader last.
        IEnumerable<StoredMember> surplus = member.Cluster.Current.Members.Where(other => set.OrdinalOf(other) >= replicas)
            .OrderBy(other => (other.Id == member.MemberId, member.ConditionOf(other.Id).ConnectedFor is not null));
        StoredMember[] departing = [.. surplus];
        // A cached size is not enough to remove a member.
        if (departing.Length == 0 || await set.ReadReplicasAsync(cancellationToken) != replicas)
            return;
        foreach (StoredMember gone in departing)
        {
            await member.ChangeMembershipAsync(new(MembershipAction.Remove, gone.Id, []), cancellationToken);
            log.Info("removed the member of a pod that is scaled away", ("name", gone.Name), LogField.Hex("removed-peer-id", gone.Id));
        }
    }
}
