namespace Etcd.Foundation.Remedies;

/// <summary>What the operator is advised to do where a member runs. The <see cref="Deployment"/> chooses the command for it.</summary>
public enum MachineAction
{
    Start,
    StartOrRecover,

    /// <summary>One start with <c>--force-new-cluster</c>, without a setting that stays behind.</summary>
    ForceNewCluster,
    Upgrade,
    ReadLog,
    ReadFailedChecks,
    ReadKernelLog,
    FreeDiskSpace,
    RaiseDiskPriority,
    RaiseCpuPriority,
    ShowMemoryLimits,
    SynchronizeClock,
    StopAll,
    ReadRepairs,

    /// <summary>Its command prints the log of the last hour, and can begin a pipe.</summary>
    PrintRecentLog,

    /// <summary>Its argument is a pattern that matches both the flag and its variable.</summary>
    FindSetting,

    /// <summary>Its argument is the quoted folders, which the member sees as read-only.</summary>
    AllowWriting,

    /// <summary>As <see cref="AllowWriting"/>, for a folder that may be on a mount of its own.</summary>
    MountForWriting,

    /// <summary>Its argument is the client port.</summary>
    ListConnections,

    /// <summary>Its argument is a command line.</summary>
    Run,
}
