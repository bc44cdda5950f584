using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;
using Etcd.Server;
using Etcd.Server.Lifecycle;
using Etcd.Server.Repairing;
using Etcd.Store.Membership;

namespace Etcd.Kubernetes;

/// <summary>The fixes for a pod, which has neither a shell nor systemd, and rejoins by itself on an empty volume.</summary>
internal sealed class PodAdvice(MemberOptions pod) : Advice
{
    private readonly PodHost _host = new(pod.Name, PodHost.Parse(pod.PeerUrls[0])?.Namespace ?? "");

    public override Deployment Deployment => new Pods(_host);

    public override string Replace(MemberOptions options, ulong memberId, StoredMember[] others, bool hasData) =>
        $"replace this member: {ReplaceByName(options)}";

    public override string ReplaceByName(MemberOptions options) =>
        $"if the other pods serve, delete the volume claim of {options.Name}, and then that pod";

    public override string AddAgain(MemberOptions options, StoredMember[] others) => ReplaceByName(options);

    public override string SeparateCopy(MemberOptions options, DataOrigin origin) => origin == DataOrigin.Duplicate
        ? "give the copy peer URLs of its own; if this pod is the original, it starts once DNS leads to it"
        : "to make these pods a cluster of their own, "
            + ShellLine.Of($"run `{_host.Kubectl:ready} set env statefulset/{StatefulSet.Split(pod.Name)?.Set ?? "NAME"} ")
            + "ETCD_STATEFULSET_SEPARATE_COPY=true` or install the chart with separateCopy=true, and delete the pods";

    public override string Delete(MemberOptions options, string path) => ReplaceByName(options);

    public override string AfterRepair(IMember member) => DeleteVolume(member);

    /// <remarks>A pod also rejoins after a scale-down, so old data is not a sign of damage.</remarks>
    public override HealthProblem? DescribeOldData(IMember member, DamageStatus status) =>
        status.HasLostItsLog || status.HasDataBeforeRestore
            ? new(Severity.Warning, "still has the data of an earlier member in its volume") { Fix = DeleteVolume(member) }
            : null;

    /// <summary>Advises a new volume only if the other voters are a quorum that can replace this member.</summary>
    private static string DeleteVolume(IMember member) => member.HasLeader && member.Cluster.Current.Voters.Count() >= 3
        ? "if the cluster has all that you need: while the other pods are ready, delete this pod's volume claim, then the pod"
        : "keep its volume until the cluster has a leader and three voters";
}
