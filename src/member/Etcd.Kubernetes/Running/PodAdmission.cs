using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Kubernetes.Running;

/// <summary>Adds a learner for a pod that has no log, in place of the member that the pod was before. Thread-safe.</summary>
/// <remarks>A caller chooses nothing but the pod: the learner gets that pod's peer URL, and a member that runs is never replaced.
/// Every request gets a new id, so no id runs with an empty log twice.</remarks>
/// <param name="authority">Gives null without <c>--ca-dir</c>.</param>
internal sealed class PodAdmission(IMember member, StatefulSet set, int maxLearners, Func<ClusterAuthority?> authority, Logger log)
{
    private readonly Vacancy _vacancy = new(member);
    private readonly ReplicatedList _list = new(member);
    private volatile bool _isOpen;
    private int _isBusy;

    /// <summary>A new member serves clients, so it must not come before authentication is on.</summary>
    public void Open() => _isOpen = true;

    public async Task<JoinResponse> DecideAsync(JoinRequest request, PeerRequest call, PeerAudit audit)
    {
        if (!_isOpen || Interlocked.Exchange(ref _isBusy, 1) == 1)
        {
            return _isOpen
                ? new JoinException("another pod is joining", "wait", Outcome.Wait).ToResponse()
                : new JoinException("the member is starting", "wait", Outcome.Unavailable).ToResponse();
        }
        try
        {
            int ordinal = OrdinalOf(request);
            return await AdmitAsync(ordinal, call with { Name = request.Name, PeerUrls = [set.PeerUrlOf(ordinal)] }, audit);
        }
        catch (JoinException rejection)
        {
            if (!rejection.IsTemporary)
                audit.Reject(call, "rejected a join request", rejection.Message, rejection.Fix);
            return rejection.ToResponse();
        }
        catch (KubernetesException failure)
        {
            return new JoinException(failure.Message, failure.Fix, Outcome.Wait).ToResponse();
        }
        finally
        {
            Volatile.Write(ref _isBusy, 0);
        }
    }

    private int OrdinalOf(JoinRequest request) =>
        set.OrdinalOf(request.Name) is { } ordinal && request.PeerUrls is [var url] && url == set.PeerUrlOf(ordinal)
            ? ordinal
            : throw new JoinException(
                $"the caller's name and peer URL are not those of a pod of {set.Name}, such as {set.PeerUrlOf(0)}",
                "give all pods the same --initial-advertise-peer-urls, except for the pod's name");

    private async Task<JoinResponse> AdmitAsync(int ordinal, PeerRequest call, PeerAudit audit)
    {
        ClusterView cluster = await _vacancy.ReadAsync(CancellationToken.None);
        // --initial-cluster is as old as this pod, and lacks those that were added since.
        if (set.Kubernetes is not null && await set.ReadReplicasAsync(CancellationToken.None) is var replicas && ordinal >= replicas)
            throw new JoinException($"the StatefulSet has only {replicas} replicas", "wait until Kubernetes ends the pod", Outcome.Wait);
        // The pod would set its data aside for a cluster in which it could not start.
        if (await set.ReadRecordAsync(CancellationToken.None) is { ClusterId: not 0 and var recorded } && recorded != member.ClusterId)
        {
            throw new JoinException(
                $"the running members are of cluster {member.ClusterId:x}, which the Secret {set.Secret.Name} does not name",
                $"if theirs is the right cluster, run: {set.Secret.CommandToRecord(member.ClusterId)}");
        }
        // A thief has the key of the old CA, and would get the new ones.
        if (_list.Current.StolenGeneration != 0)
            throw new JoinException("no new member joins during a rotation for stolen keys", "in another pod, run: etcdctl pki rotate");
        StoredMember? old = cluster.Members.FirstOrDefault(other => set.OrdinalOf(other) == ordinal);
        if (old is not null)
            _vacancy.CheckIsDown(old, call.Name, Outcome.Wait);
        _vacancy.CheckRoom(cluster, old?.Id ?? 0, maxLearners);
        if (!await audit.AnnounceAsync(call))
            throw new JoinException("the member cannot write its audit log", "its log names the fix", Outcome.Unavailable);

        IReadOnlyList<StoredMember> members = await ReplaceAsync(old, call.PeerUrls);
        if (members.FirstOrDefault(other => set.OrdinalOf(other) == ordinal) is not { IsStarted: false } added)
            throw new JoinException("the membership has changed meanwhile", "wait", Outcome.Wait);
        log.Info(
            "admitted a pod as a learner", ("name", call.Name), LogField.Hex("added-peer-id", added.Id),
            LogField.Hex("replaced-peer-id", old?.Id ?? 0), ("remote-addr", call.Caller?.ToString()));
        audit.Record(call with { MemberId = added.Id }, StatusCode.Ok);
        return new JoinResponse
        {
            Outcome = Outcome.Accepted,
            MemberId = added.Id,
            Members = { members.Where(other => other.Id != added.Id).Select(StoredMember.ToMessage) },
            // Read after the learner was added: a rotation that begins later waits for it.
            Authority = authority()?.ToText() ?? "",
        };
    }

    /// <summary>Nobody has dialled a lone member so far. One that Bitnami's image has restored is listed at localhost.</summary>
    private async Task CorrectOwnUrlAsync()
    {
        if (member.Cluster.Current.Members is not [var self] || set.OrdinalOf(self) == set.OwnOrdinal)
            return;
        string url = set.PeerUrlOf(set.OwnOrdinal);
        await member.ChangeMembershipAsync(new(MembershipAction.Update, self.Id, [url]), CancellationToken.None);
        log.Info("changed this member's peer URL to that of its pod", ("from", string.Join(',', self.PeerUrls)), ("to", url));
    }

    private async Task<IReadOnlyList<StoredMember>> ReplaceAsync(StoredMember? old, IReadOnlyList<string> peerUrls)
    {
        try
        {
            await CorrectOwnUrlAsync();
            if (old is not null)
                await member.ChangeMembershipAsync(new(MembershipAction.Remove, old.Id, []), CancellationToken.None);
            return await member.ChangeMembershipAsync(new(MembershipAction.AddLearner, 0, peerUrls), CancellationToken.None);
        }
        catch (EtcdException failure)
        {
            throw new JoinException($"the membership did not change: {failure.Message}", "see: etcdctl doctor", Outcome.Wait);
        }
    }
}
