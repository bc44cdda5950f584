using Etcd.Foundation.Logging;
using Etcd.Protocol.Raft;
using Etcd.Server.Repairing;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary><c>--force-new-cluster</c>: makes one member of a lost cluster the only member of a new one by forging the membership
/// changes that the lost members cannot vote for (docs/formats/disk.md#restart).</summary>
internal sealed class ForcedCluster(DamageMarks marks, Logger log)
{
    /// <summary>Of a member that nobody gave one.</summary>
    public const string DefaultPeerUrl = "http://localhost:2380";

    /// <summary>Appends the removal of everybody else, promotes this member if it is a learner, and commits the log.</summary>
    /// <returns>The log as it is now.</returns>
    /// <exception cref="BootException">The flag is left over from an earlier start, and the cluster has grown since.</exception>
    public WalRecovery Take(WalRecovery recovery, SnapshotMetadata start, ulong consistentIndex)
    {
        // The database may be ahead of the last commit index that was synced.
        ulong commit = Math.Max(recovery.HardState.Commit, consistentIndex);
        // Later writes may have been acknowledged, too: a commit index reaches the disk only with the next entry. A later membership change
        // ends the log, because it might remove this member.
        List<Entry> entries = [.. recovery.Entries.TakeWhile(entry => entry.Index <= commit || entry.Type == EntryType.Normal)];
        int dropped = recovery.Entries.Count - entries.Count;
        if (dropped > 0)
            log.Info("discarding uncommitted WAL entries", ("count", dropped), ("commit-index", commit));
        ulong self = recovery.Metadata.NodeId;
        ulong last = entries.Count > 0 ? entries[^1].Index : start.Index;
        commit = Math.Max(commit, last);
        bool isLearner = IsLearner(self, start.ConfState, entries);
        SortedSet<ulong> members = Members(start.ConfState, entries);
        if (marks.WasForced && members.Any(id => id != self))
        {
            throw new BootException(
                "--force-new-cluster is still set from the last start, and would split the cluster that has grown since",
                $"remove that setting. If the quorum is lost again, keep it and delete {marks.ForcedPath}");
        }
        List<Entry> forged = [.. Forge(self, members, isLearner, recovery.HardState.Term, last)];
        HardState state = recovery.HardState with { Commit = forged.Count > 0 ? forged[^1].Index : commit };
        if (forged.Count > 0)
        {
            // With the commit index, or a start after a crash would find the mark beside the old members.
            recovery.Log.Save(state, System.Runtime.InteropServices.CollectionsMarshal.AsSpan(forged));
            entries.AddRange(forged);
        }
        marks.WasForced = true;
        log.Warn("forcing a new cluster: every other member is removed", LogField.Hex("local-member-id", self), ("removed", forged.Count));
        return recovery with { Contents = recovery.Contents with { HardState = state, Entries = entries } };
    }

    private static IEnumerable<Entry> Forge(ulong self, SortedSet<ulong> members, bool isLearner, ulong term, ulong last)
    {
        if (!members.Contains(self))
        {
            var member = new StoredMember(self) { PeerUrls = [DefaultPeerUrl] };
            yield return EntryOf(new ConfChange(0, ConfChangeType.AddNode, self, MemberJson.Encode(member)), term, ++last);
        }
        else if (isLearner)
        {
            // First: a cluster cannot lose its last voter.
            byte[] promotion = MemberJson.Encode(new StoredMember(self), isPromote: true);
            yield return EntryOf(new ConfChange(0, ConfChangeType.AddNode, self, promotion), term, ++last);
        }
        foreach (ulong other in members.Where(id => id != self))
            yield return EntryOf(new ConfChange(0, ConfChangeType.RemoveNode, other, default), term, ++last);
    }

    private static bool IsLearner(ulong id, ConfState atStart, IEnumerable<Entry> entries) => entries
        .Where(static entry => entry.Type == EntryType.ConfChange)
        .Select(static entry => ConfChangeCodec.Read(entry.Data))
        .Where(change => change.NodeId == id && change.Type is ConfChangeType.AddNode or ConfChangeType.AddLearnerNode)
        .Select(static change => change.Type == ConfChangeType.AddLearnerNode)
        .LastOrDefault(atStart.Learners.Contains(id));

    private static Entry EntryOf(ConfChange change, ulong term, ulong index) =>
        new(term, index, EntryType.ConfChange, ConfChangeCodec.Encode(change, WireDialect.Gogo));

    /// <summary>Ids of the members at the end of these entries.</summary>
    internal static SortedSet<ulong> Members(ConfState atStart, IEnumerable<Entry> entries)
    {
        SortedSet<ulong> members = [.. atStart.Voters, .. atStart.Learners];
        foreach (Entry entry in entries.Where(static entry => entry.Type == EntryType.ConfChange))
        {
            ConfChange change = ConfChangeCodec.Read(entry.Data);
            if (change.Type == ConfChangeType.RemoveNode)
                members.Remove(change.NodeId);
            else if (change.Type is ConfChangeType.AddNode or ConfChangeType.AddLearnerNode)
                members.Add(change.NodeId);
        }
        return members;
    }
}
