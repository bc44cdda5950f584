using Etcd.Server.Loop;
using Etcd.Server.Membership;
using Etcd.Server.Peers;
using Etcd.Server.Snapshots;
using Etcd.Server.Versions;
using Etcd.Server.Workers;
using Etcd.Store.Apply;
using Etcd.Store.Membership;

namespace Etcd.Server.Applying;

/// <summary>What applied entries change outside the state machine. Apply thread.</summary>
internal sealed class EntryEffects(
    Cluster cluster, PeerRoster roster, SnapshotKeeper snapshots, NoSpaceAlarm noSpace, DialectSwitch dialect, LeaderTakeover takeover, Retirement retirement, ChangesInLog changes)
{
    /// <param name="effects">Of the entry.</param>
    /// <param name="entry">Its data.</param>
    /// <param name="replayed">The database had the entry already; it was only applied to what is kept in memory.</param>
    public void Follow(ApplyEffects effects, ReadOnlyMemory<byte> entry, bool replayed)
    {
        changes.Applied(effects, entry);
        if (effects.HasFlag(ApplyEffects.QuotaExceeded) && !replayed)
            noSpace.Raise();
        if (effects.HasFlag(ApplyEffects.MembersChanged))
            roster.Follow(cluster.Current);
        if (effects.HasFlag(ApplyEffects.ClusterVersionChanged))
            dialect.VersionDecided();
        // On the way back, Go's 3.4 and 3.5 would reject a second learner when they replay the log, and crash at its next entry.
        if (effects.HasFlag(ApplyEffects.MembersChanged)
            && cluster.Current is { LearnerCount: > 1 } now && now.Version < ClusterVersion.V36)
        {
            snapshots.Request();
        }
        if (effects.HasFlag(ApplyEffects.SnapshotDue))
            snapshots.Force();
        if (effects.HasFlag(ApplyEffects.RemovedSelf))
            retirement.Begin("the log");
    }

    /// <summary>The first entry of a new leader is applied, so everything that was decided before is.</summary>
    public void LeaderEntryApplied(ulong term) => takeover.LeaderEntryApplied(term);

    /// <summary>Nothing is being applied: the moment to take a snapshot, if one is due.</summary>
    public void StepEnded(AppliedPosition applied) => snapshots.Consider(applied.Index, applied.Term);

    /// <summary>The state is that of a snapshot: at the start, and when the leader has sent one.</summary>
    public void StateReplaced(ulong index)
    {
        snapshots.StartAt(index);
        roster.Follow(cluster.Current);
        dialect.Follow();
    }
}
