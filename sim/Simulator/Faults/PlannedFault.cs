namespace Etcd.Simulation.Faults;

/// <summary>One thing that goes wrong.</summary>
/// <param name="Number">By which a replay names it.</param>
/// <param name="At">Virtual time.</param>
/// <param name="Member">Whom it hits; ignored where it hits all.</param>
/// <param name="HitsLeader">Whoever leads at that time, instead.</param>
/// <param name="Lasts">How long, where it lasts.</param>
/// <param name="Seed">Decides the details.</param>
internal sealed record PlannedFault(int Number, TimeSpan At, FaultKind Kind, int Member, bool HitsLeader, TimeSpan Lasts, ulong Seed)
{
    /// <summary>From its time on it waits until some member does something rare, and then hits that one.</summary>
    public bool AwaitsRareEvent { get; init; }
}

internal enum FaultKind
{
    /// <summary>The power of one machine fails between two steps.</summary>
    PowerCut,

    /// <summary>The power of one machine fails in the middle of some disk operation soon.</summary>
    PowerCutInDiskOperation,

    /// <summary>The power of all machines fails at once.</summary>
    PowerCutOfAll,

    /// <summary>kill -9: what was written stays in the machine's cache.</summary>
    Kill,

    /// <summary>kill -9 in the middle of some disk operation soon.</summary>
    KillInDiskOperation,

    /// <summary>An orderly stop and start.</summary>
    Restart,

    /// <summary>The process gets no turn for a while (kill -STOP, then -CONT).</summary>
    Pause,

    /// <summary>The disk does not answer for a while.</summary>
    DiskStall,

    /// <summary>The disk has no room for a while.</summary>
    DiskFull,

    /// <summary>One write or sync fails with EIO or ENOSPC.</summary>
    DiskError,

    /// <summary>The time of day jumps.</summary>
    ClockJump,

    /// <summary>Two groups that cannot reach each other for a while.</summary>
    Partition,

    /// <summary>One machine is cut off.</summary>
    Isolation,

    /// <summary>Messages of one machine reach nobody, those of the others reach it.</summary>
    OneWayPartition,

    /// <summary>Some links break, each in one direction.</summary>
    BrokenLinks,

    /// <summary>Messages get lost, arrive twice and overtake each other.</summary>
    LossyNetwork,

    /// <summary>Messages take long.</summary>
    SlowNetwork,

    /// <summary>The leader is asked to hand over.</summary>
    MoveLeader,

    /// <summary>A machine is taken out of the cluster and a new one joins in its place, sometimes as a learner first.</summary>
    Replacement,

    /// <summary>The disks of all machines are slow for a while.</summary>
    SlowDisks,

    /// <summary>A machine starts with its old flags on an empty disk, while one member lags and another is down. Later it is replaced.</summary>
    WipedDisk,

    // The next four damage a file of one member.

    FlippedBit,
    ZeroedPage,

    /// <summary>A page has other content than was written.</summary>
    LostPage,
    LostFile,

    /// <summary>One member applies nothing for a while, and its raft goes on.</summary>
    ApplyStall,

    /// <summary>One member gets no entries for a while, as with a full queue, and still forwards writes.</summary>
    LostAppends,

    /// <summary>One member's log hangs, and its database does not.</summary>
    HungLog,
    SlowDisk,

    /// <summary>All its links take 10 to 150 ms each way.</summary>
    FarMember,

    /// <summary>It runs a quarter of the time.</summary>
    StarvedCpu,

    /// <summary>Messages from or to one member arrive seconds later, often in another term.</summary>
    HeldMessages,

    /// <summary>The cluster gets one member more or less.</summary>
    Resize,

    /// <summary>Learners that never start are added, changed and removed.</summary>
    SpareLearners,

    /// <summary>One background loop of a member, such as that of commits, compactions or slow watchers, gets no turn.</summary>
    LoopStall,

    /// <summary>One machine is cut off, often until it needs a snapshot, and meanwhile users lose rights and passwords.</summary>
    MissedRights,
}
