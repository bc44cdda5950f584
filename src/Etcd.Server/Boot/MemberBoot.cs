using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Memory;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server.Encrypting;
using Etcd.Server.Peers;
using Etcd.Server.Repairing;
using Etcd.Server.Storage;
using Etcd.Store;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Etcd.Store.V2;
using Etcd.Wal;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Boot;

/// <summary>The decision tree of a start (docs/formats/disk.md#start-decisions): a log in the WAL directory means restart, none means a new
/// member.</summary>
/// <remarks><code>
/// check folders → WAL? ─ no  → new: ids from --initial-cluster → create WAL, bootstrap entries come from raft
///                      │       existing: ids from the members that run → create WAL, the log comes from the leader
///                      └ yes → newest .snap the log vouches for → database at least as new → the entries after it
/// </code></remarks>
internal sealed class MemberBoot(
    IFileSystem files, MemberOptions options, IPeerCalls calls, IMemberObserver observer, CommitRelay commits, IAuthTokens tokens,
    MemoryAccountant memory, TimeProvider clock, Logger log)
{
    private readonly SnapshotDirectory _snapshots = new(files, options.SnapDirectory, new SnapshotTimes(clock, observer.SnapshotSaved))
    {
        Keys = options.Keys,
    };
    private readonly KeysAtStart _keys = new(files, options, calls, clock, log);
    private readonly StorageOpener _storage = new(files, options, observer, commits, clock, log);
    private readonly DamageMarks _marks = new(files, options);

    /// <exception cref="BootException">Settings and disk do not go together, or the disk is damaged.</exception>
    public async Task<BootedMember> RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            DataDirectory.Check(files, options, log);
            await new DirectoryOwner(files, options, clock, log).WaitForEndAsync(cancellationToken);
            return await _keys.RetryAsync(() => OpenAsync(cancellationToken), cancellationToken);
        }
        catch (CorruptException exception)
        {
            string cure = $"{exception.File} is damaged: {Replacement.GeneralCure(options)}";
            throw OwnLog.IsHitBy(exception)
                ? new LostLogException(exception.Message, cure, cause: exception)
                : new BootException(exception.Message, cure, cause: exception);
        }
        catch (BackendLockedException exception)
        {
            throw new BootException(exception.Message, DirectoryOwner.Cure(null), cause: exception);
        }
        catch (WalException exception)
        {
            string cure = $"files of the write-ahead log are missing; put them back, or {Replacement.GeneralCure(options)}";
            throw exception.Error == WalError.Locked
                ? new BootException(exception.Message, DirectoryOwner.Cure(null), cause: exception)
                : new LostLogException(exception.Message, cure, cause: exception);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw DataDirectory.Refused(files, options, exception);
        }
    }

    private async Task<BootedMember> OpenAsync(CancellationToken cancellationToken)
    {
        _keys.Unlock(cancellationToken);
        new RestoredLog(files, options, log).PutInPlace();
        if (WriteAheadLog.Exists(files, options.LogDirectory))
            return await RestartOrBeginAgainAsync(cancellationToken);
        LogBelonging.CheckThatNoneIsMissing(files, options);
        NewMember self = await NewMember.DecideAsync(options, calls, clock, log, cancellationToken);
        // By itself, because a discovery must not be repeated.
        return await _keys.RetryAsync(
            async () =>
            {
                await _keys.ChooseAsync(self.Others, cancellationToken);
                return StartNew(self);
            },
            cancellationToken);
    }

    private async Task<BootedMember> RestartOrBeginAgainAsync(CancellationToken cancellationToken)
    {
        CreateFolders();
        var repair = new RepairAtStart(
            files, options, _snapshots, _storage, new PeerQuestions(calls, clock, log), clock, log.For("server/repair"));
        BootedMember restarted = await repair.RunAsync(Restart, cancellationToken);
        NewMember? self = null;
        try
        {
            await UseCurrentKeyAsync(restarted, cancellationToken);
            if (!options.JoinExisting && FirstStart.MetNobody(restarted))
                self = await FindOtherSelfAsync(restarted, cancellationToken);
        }
        catch
        {
            Close(restarted);
            throw;
        }
        if (self is null || IsSame(self, restarted))
            return self is null ? restarted : restarted with { Bootstrap = self.Peers };
        Close(restarted);
        log.Info(
            "the first start of this member reached no other member; it begins again with the current settings",
            LogField.Hex("local-member-id", self.MemberId), LogField.Hex("former-member-id", restarted.MemberId));
        WriteAheadLog.Delete(files, options.LogDirectory);
        files.DeleteFile(options.DatabasePath);
        return StartNew(self);
    }

    private async Task UseCurrentKeyAsync(BootedMember restarted, CancellationToken cancellationToken)
    {
        IEnumerable<StoredMember> members = options.ForceNewCluster ? [] : restarted.Rooms.Cluster.Current.Members;
        await _keys.ChooseAsync(members.Where(member => member.Id != restarted.MemberId), cancellationToken);
        if (options.Keys.Current is { } key && key != restarted.Log.Key)
            restarted.Log.ChangeKey(key);
    }

    /// <summary>Who a member is by the present settings that got nowhere with those of its first start. Nobody relies on it, so it may become
    /// another.</summary>
    /// <returns>Null if it goes on with its log.</returns>
    private async Task<NewMember?> FindOtherSelfAsync(BootedMember restarted, CancellationToken cancellationToken)
    {
        // The power failed before the first entry was written: without its first configuration the member would wait for a leader for ever.
        bool isEmpty = restarted.Storage.LastIndex == 0;
        if (!isEmpty && (options.ClusterDiscovery is not null || NewMember.Identify(options) is not { } wanted || IsSame(wanted, restarted)))
            return null;
        return await NewMember.DecideAsync(options, calls, clock, log, cancellationToken);
    }

    private static bool IsSame(NewMember self, BootedMember other) => self.MemberId == other.MemberId && self.ClusterId == other.ClusterId;

    private static void Close(BootedMember booted)
    {
        booted.Log.Dispose();
        booted.Rooms.Mvcc.Dispose();
        booted.Rooms.Backend.Dispose();
    }

    private void CreateFolders()
    {
        DataDirectory.Create(files, options);
        foreach (string path in _snapshots.RemoveLeftovers())
            log.Warn("removed an unfinished file that an interrupted write left behind", ("path", path));
    }

    private BootedMember StartNew(NewMember self)
    {
        DataDirectory.CheckForNewMember(files, options);
        CreateFolders();
        BatchingBackend backend = _storage.OpenBackend();
        try
        {
            StoreRooms rooms = OpenRooms(backend, v2Json: null, MembershipSource.Database);
            WriteAheadLog wal = _storage.CreateLog(new MemberMetadata(self.MemberId, self.ClusterId));
            return new BootedMember
            {
                MemberId = self.MemberId,
                ClusterId = self.ClusterId,
                Log = wal,
                Snapshots = _snapshots,
                Storage = new MemoryStorage(),
                Rooms = rooms,
                Damage = _storage.Damage,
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

    /// <param name="ignoresMarks">The member runs although it needs a repair, which cannot be had at present.</param>
    private BootedMember Restart(bool ignoresMarks)
    {
        IReadOnlyList<WalSnapshot> valid = WalReader.ValidSnapshots(files, options.LogDirectory);
        using var document = new MappedContent();
        Snapshot? snapshot = LoadSnapshot(valid, document);
        SnapshotMetadata start = LogStart.Of(snapshot, valid);
        // Without the file, this member would lose the v2 keys that the others have, or need entries that it never had.
        if (!ignoresMarks && LogStart.LacksNewest(snapshot, valid))
            throw new RepairWantedException($"the .snap file of index {valid[^1].Index} is lost or damaged");
        if (!ignoresMarks && _marks.NeedsRepair)
            throw new RepairWantedException("damage was found before this start");
        if (start.Index > 0 && !files.FileExists(options.DatabasePath) && !files.FileExists(_snapshots.DatabasePath(start.Index)))
            throw MissingDatabase($"{options.DatabasePath} is missing", start);
        BatchingBackend backend = OpenBackendAt(start);
        try
        {
            RestartChecks.CheckLayout(backend);
            DefragmentIfWorthwhile(backend);
            bool fromV2 = snapshot is { Data.IsEmpty: false };
            // Without the document only the database knows the members that joined before the start; etcd 3.5 keeps both.
            MembershipSource source = fromV2 || start.Index == 0 ? Cluster.ChooseSource(backend) : MembershipSource.Database;
            StoreRooms rooms = OpenRooms(backend, fromV2 ? snapshot!.Data : (ReadOnlyMemory<byte>?)null, source);
            if (fromV2 && LogBelonging.IsAsRestored(start, backend)
                && !rooms.Cluster.Current.Members.Select(static member => member.Id).Order().SequenceEqual(start.ConfState.Voters.Order()))
            {
                rooms.Cluster.Load(MembershipSource.V2Store);
            }
            if (!fromV2 && start.Index > 0)
            {
                // The database's members are the truth then, and the changes that led to them come back without effect.
                rooms.Cluster.RebuildV2Store();
                start = start with { ConfState = rooms.Cluster.Current.ConfState };
            }
            RestartChecks.CheckVersion(rooms.Cluster.Current.Version);
            WalRecovery recovery = _storage.OpenLog(start, rooms.Cluster.Current.Version);
            LogRecovery(recovery);
            LogBelonging.CheckSameHistory(recovery, start, rooms, options);
            RestartChecks.CheckOwner(recovery, rooms.Cluster.Current, options);
            if (options.ForceNewCluster)
                recovery = new ForcedCluster(log).Take(recovery, start, backend.ConsistentIndex);
            RestartChecks.CheckNotBehind(recovery, start, backend.ConsistentIndex, options);
            recovery = CommitUpTo(backend.ConsistentIndex, recovery);
            MemoryStorage storage = FillStorage(snapshot?.Metadata ?? start, recovery);
            return new BootedMember
            {
                MemberId = recovery.Metadata.NodeId,
                ClusterId = recovery.Metadata.ClusterId,
                Log = recovery.Log,
                Snapshots = _snapshots,
                Storage = storage,
                Rooms = rooms,
                Damage = _storage.Damage,
                Start = start,
                HadNoLeader = FirstStart.HadNoLeader(storage, recovery.Metadata.NodeId),
            };
        }
        catch
        {
            backend.Abandon(); // A refused start leaves the file as it was.
            backend.Dispose();
            throw;
        }
    }

    private Snapshot? LoadSnapshot(IReadOnlyList<WalSnapshot> valid, MappedContent document)
    {
        SnapshotLoad load = _snapshots.LoadNewest(valid, document);
        foreach (BrokenSnapshot broken in load.Broken)
        {
            log.Warn("failed to read a snap file", ("path", broken.Path), ("error", broken.Error));
            if (broken.BrokenPath is not null)
                log.Warn("renamed to a broken snap file", ("path", broken.Path), ("broken-path", broken.BrokenPath));
        }
        foreach (string name in load.UnexpectedFiles)
            log.Warn("found unexpected non-snap file; skipping", ("path", name));
        if (load.Snapshot is null)
            log.Info("No snapshot found. Recovering WAL from scratch!");
        else
            log.Info("recovered v2 store from snapshot", ("snapshot-index", load.Snapshot.Metadata.Index));
        return load.Snapshot;
    }

    /// <summary>A snapshot that the leader sent may have been received but not yet put in place.</summary>
    private BatchingBackend OpenBackendAt(SnapshotMetadata start)
    {
        BatchingBackend backend = _storage.OpenBackend();
        if (start.Index <= backend.ConsistentIndex)
            return backend;
        backend.Abandon();
        backend.Dispose();
        string received = _snapshots.DatabasePath(start.Index);
        if (!files.FileExists(received))
            throw MissingDatabase($"{options.DatabasePath} is older than the snapshot at index {start.Index} and {received} is missing", start);
        files.Rename(received, options.DatabasePath);
        files.SyncDirectory(options.SnapDirectory);
        return _storage.OpenBackend();
    }

    private static MissingDatabaseException MissingDatabase(string reason, SnapshotMetadata start) =>
        new($"{reason}, and the log begins at index {start.Index}");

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
        log.Info("defragmented the database", ("bytes-before", before), ("bytes-after", backend.SizeBytes), ("took", clock.GetElapsedTime(started)));
    }

    private StoreRooms OpenRooms(BatchingBackend backend, ReadOnlyMemory<byte>? v2Json, MembershipSource source)
    {
        var v2 = new V2Store(memory);
        if (v2Json is { } json)
            v2.Recover(json);
        var leases = new LessorOptions
        {
            MinimumTtlSeconds = options.MinimumLeaseSeconds,
            ExpiredRetryInterval = options.RequestTimeout,
            Granted = observer.LeaseGranted,
        };
        var keys = new MvccOptions { CompactionBatchLimit = options.CompactionBatchLimit, Memory = memory };
        var rooms = StoreRooms.Open(backend, v2, leases, keys, tokens, options.BcryptCost, options.MaxLearners);
        rooms.Cluster.Load(source);
        return rooms;
    }

    private void LogRecovery(WalRecovery recovery)
    {
        foreach (string name in recovery.Contents.IgnoredFiles)
            log.Warn("ignored file in WAL directory", ("path", name));
        if (recovery.Discarded is { } discarded)
            log.Warn("cleared leftover bytes after the last WAL record; no acknowledged write is affected", ("path", discarded.Path), ("offset", discarded.Offset), ("bytes", discarded.Bytes));
        if (recovery.Repair is not { } repair)
            return;
        log.Info("repairing", ("path", repair.Tail.Path));
        log.Info("repaired", ("path", repair.Tail.Path), ("error", "unexpected EOF"), ("broken-path", repair.BrokenPath), ("bytes-dropped", repair.BytesDropped));
        log.Info("repaired WAL", ("error", repair.Tail.Error));
    }

    /// <summary>The saved commit index lags after a crash, and what the database has applied was committed. A leader that had not applied that
    /// much again could send no snapshot, and so never commit it, if its only follower needs one.</summary>
    private static WalRecovery CommitUpTo(ulong consistentIndex, WalRecovery recovery)
    {
        if (consistentIndex <= recovery.HardState.Commit)
            return recovery;
        HardState state = recovery.HardState with { Commit = consistentIndex };
        recovery.Log.Save(state, []);
        return recovery with { Contents = recovery.Contents with { HardState = state } };
    }

    private static MemoryStorage FillStorage(SnapshotMetadata start, WalRecovery recovery)
    {
        var storage = new MemoryStorage();
        // Without the v2 document: a snapshot for another member is made of the state at that time.
        if (start.Index > 0)
            storage.ApplySnapshot(new Snapshot(start, default));
        storage.SetHardState(recovery.HardState);
        storage.Append([.. recovery.Entries]);
        return storage;
    }
}
