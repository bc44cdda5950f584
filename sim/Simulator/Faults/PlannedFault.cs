namespace Etcd.Simulation.Faults;

/// <summary>One thing that goes wrong.</summary>
/// <param name="Number">By which a replay names it.</param>
/// <param name="At">Virtual time.</param>
/// <param name="Member">Whom it hits; ignored where it hits all.</param>
/// <param name="HitsLeader">Whoever leads at that time, instead.</param>
/// <param name="Lasts">How long, where it lasts.</param>
/// <param name="Seed">Decides the details.</param>
internal sealed record PlannedFault(int Number, TimeSpan At, FaultKind Kind, int Member, bool HitsLeader, TimeSpan Lasts, ulong Seed);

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

    /// <summary>One write or sync fails with EIO.</summary>
    DiskError,

    /// <summary>The time of day jumps.</summary>
    ClockJump,

    // From here on only where there are others.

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

    // From here on damage to a file of one member, in a quarter of the seeds.

    FlippedBit,
    ZeroedPage,

    /// <summary>A page has other content than was written.</summary>
    LostPage,
    LostFile,

    /// <summary>Where the cluster grows: one member applies nothing for a while, and its raft goes on.</summary>
    ApplyStall,

    /// <summary>Where leaders change: one member gets no entries for a while, as with a full queue, and still forwards writes.</summary>
    LostAppends,

    // From here on one member is sick for a while, in two seeds of five.

    /// <summary>Its log's disk hangs, and that of its database does not.</summary>
    HungLog,
    SlowDisk,

    /// <summary>All its links take 10 to 150 ms each way.</summary>
    FarMember,

    /// <summary>It runs a quarter of the time.</summary>
    StarvedCpu,
}
