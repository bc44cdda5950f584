using Etcd.Server.Boot;

namespace Etcd.Server.Lifecycle;

/// <summary>How one run of a member has ended.</summary>
/// <param name="Cause">What to tell the operator if no run follows. Null if the member has served and has stopped in order.</param>
public sealed record RunOutcome(RunEnd End, Exception? Cause)
{
    /// <summary>The run got as far as serving clients.</summary>
    public bool HasServed { get; init; }
}

/// <summary>The reason for the end of a run.</summary>
public enum RunEnd
{
    /// <summary>The host has asked for the stop.</summary>
    Stopped,

    /// <summary>The cluster has removed the member.</summary>
    Removed,

    /// <summary>The running member has found damage that a new start can repair.</summary>
    Damaged,

    /// <inheritdoc cref="LostLogException"/>
    LostLog,

    /// <summary>The data belongs to another cluster than the deployment's, for example after a recovery.</summary>
    OtherCluster,

    /// <summary>The data is a copy of a member that its cluster expects elsewhere.</summary>
    Copy,

    Failed,
}
