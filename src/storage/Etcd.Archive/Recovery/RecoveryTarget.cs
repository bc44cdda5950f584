namespace Etcd.Archive.Recovery;

/// <summary>The moment to restore. At most one of revision, time and index is set; with none it is the newest.</summary>
public sealed record RecoveryTarget
{
    /// <summary>Null: the newest timeline, or for a revision or time the one that has it.</summary>
    public int? Timeline { get; init; }

    /// <summary>Right after the entry that made this revision.</summary>
    public long? Revision { get; init; }

    /// <summary>The last mark up to this time: nothing later is included, and up to a second before it may be missing.</summary>
    public DateTimeOffset? Time { get; init; }

    public ulong? Index { get; init; }
}
