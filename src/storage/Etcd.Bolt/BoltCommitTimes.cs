namespace Etcd.Bolt;

/// <summary>How long the parts of one commit took.</summary>
/// <param name="Rebalance">Merging nodes that deletions left too small.</param>
/// <param name="Spill">Splitting nodes into pages and giving them page ids.</param>
/// <param name="Write">Everything that touches the disk, both syncs included.</param>
public readonly record struct BoltCommitTimes(TimeSpan Rebalance, TimeSpan Spill, TimeSpan Write);
