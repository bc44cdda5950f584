namespace Etcd.Server;

/// <summary>What should not happen often.</summary>
public enum MemberEvent
{
    /// <summary>The leader sent a heartbeat late: it is overloaded, or its disk is slow.</summary>
    LateHeartbeat,

    /// <summary>Raft was asked for a read index again, for the first question had no answer yet.</summary>
    SlowReadIndex,

    /// <summary>A reader gave up waiting for a read index.</summary>
    FailedReadIndex,

    /// <summary>A learner got its vote through this member.</summary>
    LearnerPromoted,

    /// <summary>This leader promoted a learner without being asked.</summary>
    PromotedAutomatically,

    /// <summary>This leader removed a dead member without being asked.</summary>
    RemovedAutomatically,
}
