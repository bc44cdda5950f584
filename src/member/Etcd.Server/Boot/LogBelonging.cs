using System.Globalization;
using Etcd.Protocol.Raft;
using Etcd.Store;
using Etcd.Store.Backend;
using Etcd.Wal;

namespace Etcd.Server.Boot;

/// <summary>Refuses a log and a database that do not belong together. Go's etcd starts with them, answers writes that have no effect, and then
/// refuses the right log, too.</summary>
internal static class LogBelonging
{
    /// <summary>The log and the database must tell one history: the entry that the database applied last has the same term in both, and both
    /// name members of one cluster.</summary>
    /// <exception cref="BootException">They do not.</exception>
    public static void CheckSameHistory(WalRecovery recovery, SnapshotMetadata start, StoreRooms rooms, MemberOptions options)
    {
        BatchingBackend backend = rooms.Backend;
        ulong index = backend.ConsistentIndex;
        if (index == 0)
            return;
        // Keys cannot come from entries that only add members, so they were restored, and the requests in this log are older.
        if (start.Index == 0 && rooms.Mvcc.CurrentRevision > 1 && recovery.Entries.FirstOrDefault(IsRequest).Index > index)
        {
            throw RestoredLog.OldLog(options, "restore once more before that, or give the member the --wal-dir that the restore was given");
        }
        // At the index of the snapshot the term proves nothing: etcdctl 3.4 restores databases without setting it.
        ulong? term = index != start.Index && recovery.Entries.FirstOrDefault(entry => entry.Index == index) is { Index: > 0 } entry ? entry.Term : null;
        // A lower term proves nothing: some releases of etcd 3.5 did not store it with every index.
        bool isOtherHistory = term < backend.ConsistentTerm;
        SortedSet<ulong> members = ForcedCluster.Members(start.ConfState, recovery.Entries.Where(entry => entry.Index <= index));
        // Both places in the database count: etcdutl 3.5 writes a restored member to the first and leaves its predecessor in the second.
        bool isOtherCluster = members.Count > 0 && !IsAsRestored(start, backend) && backend.ConfState is { } stored
            && !members.Overlaps([.. backend.Scan(Bucket.Members).Select(static pair => MemberId(pair.Key)), .. stored.Voters, .. stored.Learners]);
        if (!isOtherHistory && !isOtherCluster)
            return;
        throw new BootException(
            $"the write-ahead log in {options.LogDirectory} and the database {options.DatabasePath} belong to different members",
            options.WalDirectory.Length > 0
                ? "give this member its own folder in --wal-dir"
                : $"put the log that belongs to the database into {options.LogDirectory}, or name its folder in --wal-dir");
    }

    /// <summary>Nothing has been applied since a restore. The database may then still list the members of the cluster that it came from:
    /// etcdctl 3.4 writes the new ones only into the .snap file.</summary>
    public static bool IsAsRestored(SnapshotMetadata start, BatchingBackend backend) =>
        start is { Term: FirstStart.BootstrapTerm, Index: > 0 } && backend.ConsistentIndex == start.Index;

    private static bool IsRequest(Entry entry) => entry is { Type: EntryType.Normal, Data.IsEmpty: false };

    private static ulong MemberId(ReadOnlyMemory<byte> key) => ulong.Parse(key.Span, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
}
