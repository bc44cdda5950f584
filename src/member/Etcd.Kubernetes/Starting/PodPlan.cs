namespace Etcd.Kubernetes.Starting;

/// <summary>The rows of the start's decision for a pod that has no log to start from (docs/internals/start.md#a-pod). A pure function:
/// the first row that fits gives the next step.</summary>
internal static class PodPlan
{
    public static PodStep Decide(PodFacts facts) => facts switch
    {
        { IsWanted: false } => PodStep.Wait,
        { Members: MembersSay.NotAsked } => PodStep.AskMembers,
        { Members: MembersSay.Welcome } => PodStep.Join,
        { Members: MembersSay.Soon } => PodStep.Wait,
        { HasOldData: true } => PodStep.RejectOldData,
        { Members: MembersSay.Unable } or { IsFirst: false, IsCopy: false } => PodStep.Wait,
        { CoversOthers: null } => PodStep.AskPods,
        { CoversOthers: false } => PodStep.Wait,
        { HasIdleClaims: null } => PodStep.AskForClaims,
        { HasIdleClaims: true } => PodStep.Wait,
        { IsCopy: true } => PodStep.Separate,
        { HasBackup: true } => PodStep.Restore,
        { IsRecorded: true } or { IsArchived: true } => PodStep.RejectLoss,
        { IsArchived: null } => PodStep.AskArchive,
        _ => PodStep.Found,
    };
}

/// <summary>What one round has found out. Null stands for not asked yet.</summary>
internal sealed record PodFacts
{
    /// <summary>Its ordinal is below the number of replicas.</summary>
    public required bool IsWanted { get; init; }

    public required bool IsFirst { get; init; }

    /// <summary>Its volume has a member's data, with which it cannot run.</summary>
    public required bool HasOldData { get; init; }

    /// <summary>The settings name a backup to begin with.</summary>
    public required bool HasBackup { get; init; }

    /// <summary>The record names a cluster.</summary>
    public required bool IsRecorded { get; init; }

    /// <summary>Its volume is a copy that is to become part of a cluster of its own.</summary>
    public bool IsCopy { get; init; }

    public MembersSay Members { get; init; }

    /// <summary>Every other pod has said that its volume is empty, or an older copy than this one.</summary>
    public bool? CoversOthers { get; init; }

    /// <summary>The archive has a cluster's data.</summary>
    public bool? IsArchived { get; init; }

    /// <summary>Pods beyond the replicas have left volumes.</summary>
    public bool? HasIdleClaims { get; init; }
}

/// <summary>The response to a request to join. Of several, the highest counts.</summary>
internal enum MembersSay
{
    NotAsked,
    Nothing,

    /// <summary>A member runs, and has no quorum or rejects the request.</summary>
    Unable,
    Soon,
    Welcome,
}

internal enum PodStep
{
    AskMembers,
    AskPods,
    AskArchive,
    AskForClaims,

    /// <summary>Pause, and begin a new round.</summary>
    Wait,

    /// <summary>Set old data aside, and start as a learner under a new id.</summary>
    Join,

    /// <summary>Begin an empty cluster, as its only member.</summary>
    Found,

    /// <summary>The same, with the data of the backup.</summary>
    Restore,

    /// <summary>The same, with the data of its copied volume.</summary>
    Separate,

    /// <summary>Exit, so that the pod's status has the reason. The next start asks again.</summary>
    RejectOldData,

    /// <summary>Exit: there was a cluster, and all its volumes are gone.</summary>
    RejectLoss,
}
