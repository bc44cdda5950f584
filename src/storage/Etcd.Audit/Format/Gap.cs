namespace Etcd.Audit.Format;

/// <summary>How a member's state changed without its applying the entries.</summary>
public enum GapCause
{
    /// <summary>A snapshot replaced them.</summary>
    Snapshot,

    /// <summary>It fetched the database of another member.</summary>
    Repair,

    /// <summary>Its data came from a backup.</summary>
    Restore,
}

/// <summary>Changes for which a member has no lines, although it lost none (docs/formats/audit.md#checkpoints).</summary>
/// <param name="FirstIndex">Of the raft entries; 0 for a restore, which begins a new raft log.</param>
public sealed record Gap(GapCause Cause, ulong FirstIndex = 0, ulong LastIndex = 0);
