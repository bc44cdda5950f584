using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Server;
using Etcd.Store.Membership;

namespace Etcd.Kubernetes.Running;

/// <summary>Keeps a pod unready after its start until it has dialled a quorum, and that quorum has dialled it. Thread-safe.</summary>
/// <remarks>One direction is enough for Raft, so a pod with broken peer settings serves as long as another pod has the old ones. If it
/// were ready, Kubernetes would replace that pod too. A gate that has opened stays open: another pod's fault must not take this one out
/// of the Service.</remarks>
/// <param name="peerUrl">The one that this pod advertises.</param>
internal sealed class RolloutGate(IMember member, string peerUrl, Func<ulong, bool> isConnectedBothWays, TimeProvider clock)
{
    private const string Summary = "is not connected with a quorum of its peers in both directions";

    /// <summary>The peers need a moment to dial a pod that has started.</summary>
    private static readonly TimeSpan s_tolerated = TimeSpan.FromSeconds(5);

    private readonly long _started = clock.GetTimestamp();
    private volatile bool _isOpen;

    /// <returns>Null once the pod may be ready.</returns>
    public string? WhyUnready() => TryOpen() ? null : $"this member {Summary}";

    public IEnumerable<HealthProblem> CheckHealth()
    {
        if (TryOpen() || !member.IsReady || clock.GetElapsedTime(_started) < s_tolerated)
            yield break;
        IReadOnlyList<string> listed = member.Cluster.Current.Find(member.MemberId)?.PeerUrls ?? [];
        yield return new(Severity.Warning, $"{Summary}, so its pod is not ready")
        {
            Cause = $"it advertises {peerUrl}, and its peers dial {string.Join(", ", listed)}",
            Fix = listed.Contains(peerUrl)
                ? "check DNS, network policies and the pods' peer TLS settings; or take the last change back, and delete this pod"
                : ShellLine.Of($"take the last change back, and delete this pod; or, if the other pods can dial the new URL, run as root: "
                    + $"etcdctl member update {member.MemberId:x} --peer-urls={peerUrl}"),
        };
    }

    private bool TryOpen()
    {
        // Until a member is ready, its list of voters may be an old one.
        if (_isOpen || !member.IsReady)
            return _isOpen;
        StoredMember[] voters = [.. member.Cluster.Current.Voters];
        if (voters.Count(voter => voter.Id == member.MemberId || isConnectedBothWays(voter.Id)) > voters.Length / 2)
            _isOpen = true;
        return _isOpen;
    }
}
