using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Repairing;
using Etcd.Store;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Boot;

/// <summary>Creates a member's log and database, or loads its state from them (docs/formats/disk.md#restart).</summary>
internal sealed class StateLoader(
    IFileSystem files, MemberOptions options, SnapshotDirectory snapshots, StorageOpener storage, IMemberObserver observer,
    IAuthTokens tokens, MemoryAccountant memory, TimeProvider clock, Logger log)
{
    public BootedMember Create(NewMember self)
    {
        DataDirectory.CheckForNewMember(files, options);
        DataDirectory.Create(files, options);
        snapshots.RemoveLeftovers();
        BatchingBackend backend = storage.OpenBackend();
        try
        {
            StoreRooms rooms = OpenRooms(backend);
            rooms.Cluster.Load(MembershipSource.Database);
            WriteAheadLog wal = storage.CreateLog(new MemberMetadata(self.MemberId, self.ClusterId));
            return new BootedMember
            {
                MemberId = self.MemberId,
                ClusterId = self.ClusterId,
                Log = wal,
                Snapshots = snapshots,
                Storage = new MemoryStorage(),
                Rooms = rooms,
                Damage = storage.Damage,
                Start = new SnapshotMetadata(ConfState.Empty, 0, 0),
                HadNoLeader = true,
                Bootstrap = self.Peers,
                Remotes = self.Remotes,
            };
        }
        catch
        {
            backend.Dispose();
            throw;
        }
    }

    public BootedMember Load(StartSurvey survey)
    {
        (Snapshot? snapshot, SnapshotMetadata start) = (survey.Snapshot, survey.Start);
        if (survey.AppliedIndex < start.Index)
        {
            files.Rename(snapshots.DatabasePath(start.Index), options.DatabasePath);
            files.SyncDirectory(options.SnapDirectory);
        }
        storage.Damage.Clear();
        BatchingBackend backend = storage.OpenBackend();
        WalRecovery? recovery = null;
        try
        {
            RestartChecks.CheckLayout(backend);
            var marks = new DamageMarks(files, options);
            bool isFromGo = DatabaseAheadOfLog.IsFromGo(backend, options), mayBeAhead = isFromGo && !marks.HasV2Keys;
            DefragmentIfWorthwhile(backend);
            StoreRooms rooms = OpenRooms(backend);
            LoadMembers(rooms, start, snapshot?.Data ?? default);
            if (snapshot is not { Data.IsEmpty: false } && start.Index > 0)
                start = start with { ConfState = rooms.Cluster.Current.ConfState };
            RestartChecks.CheckVersion(rooms.Cluster.Current.Version);
            recovery = storage.OpenLog(start, rooms.Cluster.Current.Version);
            LogRecovery(recovery);
            LogBelonging.CheckSameHistory(recovery, start, rooms, options);
            RestartChecks.CheckOwner(recovery, rooms.Cluster.Current, options);
            if (mayBeAhead && DatabaseAheadOfLog.AsSnapshot(rooms, recovery, start) is { } ahead)
                (start, recovery) = (ahead.Metadata, ContinueAfter(ahead, recovery, rooms.Cluster.Current.Version));
            RestartChecks.CheckNotBehind(recovery.Contents, start, backend.ConsistentIndex, options);
            recovery = AdoptTermOfLastEntry(recovery);
            if (options.ForceNewCluster)
                recovery = new ForcedCluster(marks, log).Take(recovery, start, backend.ConsistentIndex);
            else
                marks.WasForced = false;
            recovery = CommitUpTo(backend.ConsistentIndex, recovery);
            ulong committed = recovery.HardState.Commit;
            RepeatedEntries.Prepare(rooms, recovery.Entries.TakeWhile(entry => entry.Index <= committed));
            // A power cut can also take the checksums of our own database.
            rooms.LastIndexOfGo = isFromGo && !recovery.Contents.IsTagged && recovery.Entries is [.., var last] ? last.Index : 0;
            MemoryStorage entries = FillStorage(start, recovery);
            return new BootedMember
            {
                MemberId = recovery.Metadata.NodeId,
                ClusterId = recovery.Metadata.ClusterId,
                Log = recovery.Log,
                Snapshots = snapshots,
                Storage = entries,
                Rooms = rooms,
                Damage = storage.Damage,
                Start = start,
                HadNoLeader = FirstStart.HadNoLeader(entries, recovery.Metadata.NodeId),
            };
        }
        catch
        {
            recovery?.Log.Dispose();
            backend.Abandon(); // A refused start leaves the file as it was.
            backend.Dispose();
            throw;
        }
    }

    private WalRecovery ContinueAfter(Snapshot snapshot, WalRecovery recovery, ClusterVersion? version)
    {
        log.Warn(
            "the database is ahead of the write-ahead log, as Go's etcd can leave it after a power cut; continuing from the database",
            ("commit-index", recovery.HardState.Commit), ("consistent-index", snapshot.Metadata.Index));
        snapshots.Save(snapshot);
        using (recovery.Log)
            LogStart.MoveTo(snapshot.Metadata, recovery.Log, recovery.HardState);
        return storage.OpenLog(snapshot.Metadata, version);
    }

    private void DefragmentIfWorthwhile(BatchingBackend backend)
    {
        long free = backend.SizeBytes - backend.SizeInUseBytes;
        if (options.BootDefragmentationBytes == 0 || free < options.BootDefragmentationBytes)
            return;
        long before = backend.SizeBytes, started = clock.GetTimestamp();
        try
        {
            backend.Defragment();
        }
        catch (IOException problem) when (backend.Health != BackendHealth.Failed)
        {
            log.Warn("failed to defragment the database; the member starts with it as it is", LogField.Error(problem));
            return;
        }
        log.Info(
            "defragmented the database", ("bytes-before", before), ("bytes-after", backend.SizeBytes),
            ("took", clock.GetElapsedTime(started)));
    }

    private static void LoadMembers(StoreRooms rooms, SnapshotMetadata start, ReadOnlyMemory<byte> v2Document)
    {
        rooms.LoadSnapshot(start.Index, v2Document);
        if (!v2Document.IsEmpty && LogBelonging.IsAsRestored(start, rooms.Backend)
            && !rooms.Cluster.Current.Members.Select(static member => member.Id).ToHashSet().SetEquals(start.ConfState.Voters))
        {
            rooms.Cluster.Load(MembershipSource.V2Store);
        }
    }

    private StoreRooms OpenRooms(BatchingBackend backend)
    {
        var leases = new LessorOptions
        {
            MinimumTtlSeconds = options.MinimumLeaseSeconds,
            ExpiredRetryInterval = options.RequestTimeout,
            CheckpointInterval = options.LeaseCheckpointInterval,
            Granted = observer.LeaseGranted,
        };
        var keys = new MvccOptions { CompactionBatchLimit = options.CompactionBatchLimit, Memory = memory };
        return StoreRooms.Open(backend, new V2Store(memory), leases, keys, tokens, options.BcryptCost, options.MaxLearners);
    }

    private void LogRecovery(WalRecovery recovery)
    {
        foreach (string name in recovery.Contents.IgnoredFiles)
            log.Warn("ignored file in WAL directory", ("path", name));
        if (recovery.Discarded is { } discarded)
        {
            log.Warn(
                "cleared leftover bytes after the last WAL record; no acknowledged write is affected",
                ("path", discarded.Path), ("offset", discarded.Offset), ("bytes", discarded.Bytes));
        }
        if (recovery.Repair is not { } repair)
            return;
        log.Info("repairing", ("path", repair.Tail.Path));
        log.Info(
            "repaired", ("path", repair.Tail.Path), ("error", "unexpected EOF"),
            ("broken-path", repair.BrokenPath), ("bytes-dropped", repair.BytesDropped));
        log.Info("repaired WAL", ("error", repair.Tail.Error));
    }

    /// <summary>The saved commit index lags after a crash, and what the database has applied was committed. A leader that had not
    /// applied that much again could send no snapshot, and so never commit it, if its only follower needs one.</summary>
    private static WalRecovery CommitUpTo(ulong consistentIndex, WalRecovery recovery) =>
        consistentIndex > recovery.HardState.Commit ? SaveState(recovery, recovery.HardState with { Commit = consistentIndex }) : recovery;

    /// <summary>A power cut can keep a new leader's entries and lose the hard state with its term. A member that is forced to go on
    /// alone would append entries of a lower term, and such a log is rejected as damaged.</summary>
    private static WalRecovery AdoptTermOfLastEntry(WalRecovery recovery) =>
        recovery.Entries is [.., var last] && last.Term > Math.Max(recovery.HardState.Term, FirstStart.BootstrapTerm)
            ? SaveState(recovery, recovery.HardState with { Term = last.Term, Vote = RaftIds.None })
            : recovery;

    private static WalRecovery SaveState(WalRecovery recovery, HardState state)
    {
        recovery.Log.Save(state, []);
        return recovery with { Contents = recovery.Contents with { HardState = state } };
    }

    private static MemoryStorage FillStorage(SnapshotMetadata start, WalRecovery recovery)
    {
        var entries = new MemoryStorage();
        // Without the v2 document: a snapshot for another member is made of the state at that time.
        if (start.Index > 0)
            entries.ApplySnapshot(new Snapshot(start, default));
        entries.SetHardState(recovery.HardState);
        entries.Append([.. recovery.Entries]);
        return entries;
    }
}
