namespace Etcd.Server.Autopilot;

internal enum DecisionKind
{
    Promote,
    Remove,

    /// <summary>A learner is not promoted yet.</summary>
    KeepLearner,

    /// <summary>A dead member is not removed.</summary>
    KeepDead,
}

/// <summary>What the leader is to do about one member, and why.</summary>
internal readonly record struct Decision(DecisionKind Kind, ulong MemberId, string Reason = "");
