namespace Etcd.Archive.Recovery;

/// <summary>What a <see cref="ReplayedState"/> begins with, besides its database.</summary>
/// <param name="V2Document">Empty if there is none.</param>
internal sealed record ReplayStart(ReadOnlyMemory<byte> V2Document, long MinimumLeaseSeconds, int MaxLearners)
{
    /// <summary>The index of the document, if entries that the database already has are applied, too.</summary>
    public ulong V2Index { get; init; }
}
