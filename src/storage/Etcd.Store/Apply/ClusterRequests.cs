using Etcd.Foundation;
using Etcd.Protocol.Membership;
using Etcd.Protocol.Raft;
using Etcd.Store.Membership;

namespace Etcd.Store.Apply;

/// <summary>Applies what members tell each other about the cluster: membership changes, publications, versions.</summary>
internal sealed class ClusterRequests(Cluster cluster, ulong localMemberId)
{
    /// <summary>Applies a membership entry.</summary>
    /// <param name="isConfirmed">See <see cref="StateMachineOptions.IsConfirmedAddition"/>.</param>
    public (MembershipError? Refusal, ApplyEffects Effects) Apply(ConfChange change, bool inDatabase, bool isConfirmed = false)
    {
        if (cluster.Validate(change, inDatabase) is { } refusal && !(isConfirmed && refusal.DependsOnLearnerLimit()))
            return (refusal, ApplyEffects.None);
        cluster.Apply(change, inDatabase);
        bool isOwnRemoval = change.Type == ConfChangeType.RemoveNode && change.NodeId == localMemberId;
        return (null, isOwnRemoval ? ApplyEffects.MembersChanged | ApplyEffects.RemovedSelf : ApplyEffects.MembersChanged);
    }

    public ApplyEffects SetVersion(LoggedRequest logged) =>
        SetVersion(logged.Read(ClusterVersionSetRequest.Parser).Ver, logged.Context.InDatabase);

    public ApplyEffects SetAttributes(LoggedRequest logged)
    {
        ClusterMemberAttrSetRequest published = logged.Read(ClusterMemberAttrSetRequest.Parser);
        Attributes attributes = published.MemberAttributes ?? new Attributes();
        return SetAttributes(published.MemberID, attributes.Name, [.. attributes.ClientUrls], logged.Context.InDatabase);
    }

    public ApplyEffects SetDowngrade(LoggedRequest logged)
    {
        DowngradeInfoSetRequest downgrade = logged.Read(DowngradeInfoSetRequest.Parser);
        cluster.SetDowngrade(downgrade.Enabled ? new DowngradeInfo(true, downgrade.Ver) : DowngradeInfo.None, logged.Context.InDatabase);
        return ApplyEffects.None;
    }

    /// <exception cref="InvariantException">Not a version.</exception>
    public ApplyEffects SetVersion(string text, bool inDatabase)
    {
        Invariant.Holds(ClusterVersion.TryParse(text, out ClusterVersion version), $"the cluster version \"{text}\" is not a version");
        ClusterVersion? previous = cluster.Current.Version;
        cluster.SetVersion(version, inDatabase);
        if (previous == version)
            return ApplyEffects.None;
        // 3.7 stops at the v2 requests that members of 3.4 need, and any member stops at requests that only later versions write.
        bool speaksOtherwise = previous is { } old && (version < old || (old < ClusterVersion.V35 && version >= ClusterVersion.V35));
        return speaksOtherwise
            ? ApplyEffects.ClusterVersionChanged | ApplyEffects.SnapshotDue
            : ApplyEffects.ClusterVersionChanged;
    }

    public ApplyEffects SetAttributes(ulong memberId, string name, IReadOnlyList<string> clientUrls, bool inDatabase) =>
        cluster.SetAttributes(memberId, name, clientUrls, inDatabase) ? ApplyEffects.MembersChanged : ApplyEffects.None;
}
