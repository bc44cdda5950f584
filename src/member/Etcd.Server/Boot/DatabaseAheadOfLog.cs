using Etcd.Protocol.Raft;
using Etcd.Store;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary>Recognizes what a power cut leaves of a follower of Go's etcd 3.6 or later, which may commit its database before it has
/// synced its log (docs/formats/disk.md#restart).</summary>
/// <remarks>Such a database holds only committed entries, so it is as good as a snapshot from the leader. Go's etcd sends votes and
/// acknowledgements only after the sync, so the member has forgotten none.</remarks>
internal static class DatabaseAheadOfLog
{
    /// <summary>Whether Go's etcd has written a database that was just opened. Ours is ahead only of a damaged log, which may have lost a
    /// vote. Ask before a defragmentation, whose copy does not tell.</summary>
    public static bool IsFromGo(BatchingBackend database, MemberOptions options) =>
        options.KeepsChecksums && new DatabaseDamage(database).WereChecksumsNeverKept;

    /// <returns>The database's position as a snapshot. Null if the log is not behind, or if only lost files can explain that.</returns>
    public static Snapshot? AsSnapshot(StoreRooms rooms, WalRecovery log, SnapshotMetadata start)
    {
        BatchingBackend database = rooms.Backend;
        (ulong lastIndex, ulong lastTerm) = log.Entries is [.., var last] ? (last.Index, last.Term) : (start.Index, start.Term);
        if (lastIndex >= database.ConsistentIndex || database.ConsistentTerm < Math.Max(lastTerm, 1))
            return null;
        ClusterView cluster = rooms.Cluster.Current;
        ulong ownId = log.Metadata.NodeId;
        bool holdsWholeState = cluster.Version >= ClusterVersion.V36 && Cluster.ChooseSource(database) == MembershipSource.Database
            && !rooms.V2.HasUserData;
        bool couldCommitWithoutIt = cluster.Find(ownId) is not null && cluster.Voters.Count(voter => voter.Id != ownId) >= cluster.Quorum;
        if (!holdsWholeState || !couldCommitWithoutIt)
            return null;
        rooms.Cluster.LoadWithoutDocument();
        return new Snapshot(new SnapshotMetadata(cluster.ConfState, database.ConsistentIndex, database.ConsistentTerm), rooms.V2.Save());
    }
}
