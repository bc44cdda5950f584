namespace Etcd.Archive.Recovery;

/// <summary>What a <see cref="ReplayedState"/> begins with, besides its database.</summary>
/// <param name="V2Document">Empty if there is none.</param>
internal sealed record ReplayStart(ReadOnlyMemory<byte> V2Document, long MinimumLeaseSeconds, int MaxLearners)
{
    /// <summary>The index of the snapshot that the log begins after; 0 if the log has all entries, or begins at the database.</summary>
    public ulong SnapshotIndex { get; init; }
}
