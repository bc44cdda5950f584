namespace Etcd.Server;

/// <summary>What a member does now and then, and what takes time.</summary>
public enum MemberWork
{
    Defragmentation,

    /// <summary>A snapshot of the leader is put in the place of the state.</summary>
    SnapshotInstallation,

    /// <summary>One batch of a compaction.</summary>
    CompactionBatch,

    /// <summary>All batches and the pauses between them.</summary>
    Compaction,

    /// <summary>A publication that also compacts the key index: writes wait for it.</summary>
    IndexCompaction,
}
