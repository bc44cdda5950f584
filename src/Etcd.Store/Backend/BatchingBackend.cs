using Etcd.Bolt;
using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;

namespace Etcd.Store.Backend;

/// <summary>The state machine's database: collects writes in memory and commits them in batches, together with
/// the raft index that they belong to.</summary>
/// <remarks>
/// <code>
/// apply thread ── writes ──► active batch ── seal ──► sealed batches ── one transaction ──► pages
///                                │                        │                                  │
/// readers ◄──────────────── BackendView: pages of the last commit + every batch after it ────┘
/// </code>
/// Two locks, always in this order: <c>_committing</c>, held during a commit, and <c>_gate</c>, held for moments only. A batch is
/// sealed between entries, so an entry's writes and its index commit together or not at all. If the disk is full
/// the sealed batches simply stay.</remarks>
public sealed class BatchingBackend : IBackend, IDisposable
{
    private const double NearQuotaShare = 0.8;

    private readonly IFileSystem _files;
    private readonly string _path;
    private readonly BackendOptions _options;
    private readonly TimeProvider _time;
    private readonly RecordMemory _recordMemory = new();
    private readonly Lock _committing = new();
    private readonly object _gate = new();
    private readonly List<PendingBatch> _sealed = [];
    private volatile BoltDatabase _database;
    private PendingBatch _active = new();
    private volatile CommittedPages _pages;
    private BackendView _view;
    private CommitLoop? _commits;
    private bool _mayWait;
    private bool _isClosed;
    private LogPosition _position;
    private LogPosition _entry;
    private ConfState? _confState;
    private bool _confStateIsNew;
    private bool _inEntry;
    private int _entryThread;
    private int _sealersWaiting;
    private long _pendingBytes;
    private volatile BackendHealth _health;
    private volatile bool _isAbandoned;
    private volatile bool _isEmptyCommitWanted;

    private BatchingBackend(IFileSystem files, string path, BackendOptions options, TimeProvider time)
    {
        _files = files;
        _path = path;
        _options = options;
        _time = time;
        (_database, _pages) = DatabaseSchema.Open(_files, _path, _options);
        _view = new BackendView(_pages, [_active]);
        ReadPosition();
    }

    /// <summary>Index of the last entry whose effects are here, committed or not; 0 for a new database.</summary>
    public ulong ConsistentIndex
    {
        get
        {
            lock (_gate)
                return _position.Index;
        }
    }

    /// <summary>Term of that entry; 0 if unknown (written by etcd 3.4).</summary>
    public ulong ConsistentTerm
    {
        get
        {
            lock (_gate)
                return _position.Term;
        }
    }

    /// <summary>Raft membership as last stored with <see cref="SetConfState"/>; null if never (or a database of etcd 3.4).</summary>
    public ConfState? ConfState
    {
        get
        {
            lock (_gate)
                return _confState;
        }
    }

    public BackendHealth Health => _health;

    /// <summary>What the file is encrypted with; null if it is plain.</summary>
    public DataKey? Key => Format.Key;

    internal DatabaseFormat Format => _pages.Format;

    /// <summary>What a rewrite gives the file. One that is encrypted never becomes plain by itself.</summary>
    internal DataKey? NextKey => _options.Keys.Current ?? Key;

    /// <summary>A defragmentation is copying the records, so a compaction deletes none.</summary>
    public bool KeepsRecords { get; internal set; }

    /// <summary>Size of the database as etcd reports it: allocated pages × page size.</summary>
    public long SizeBytes => _database.SizeBytes;

    /// <summary><see cref="SizeBytes"/> without free pages.</summary>
    public long SizeInUseBytes => _database.InUseBytes;

    public int PageSizeBytes => _database.PageSizeBytes;

    /// <summary>Part of <see cref="SizeInUseBytes"/> that a later commit frees, as soon as nobody reads it any more.</summary>
    public long PendingPageBytes => _database.PendingBytes;

    /// <summary><see cref="SizeInUseBytes"/> without what the next commit frees: large values are written anew with their neighbours, so that
    /// can be megabytes. Quotas compare with this.</summary>
    public long NeededBytes => SizeInUseBytes - Math.Max(_database.PendingBytes - _database.PinnedBytes, 0);

    /// <summary>From 80 % of the quota on operators are warned.</summary>
    public bool IsNearQuota => NeededBytes >= QuotaBytes * NearQuotaShare;

    /// <summary>Effective quota in bytes (2 GiB by default); <see cref="long.MaxValue"/> if switched off.</summary>
    public long QuotaBytes => _options.EffectiveQuotaBytes < 0 ? long.MaxValue : _options.EffectiveQuotaBytes;

    /// <inheritdoc cref="BackendOptions.DisarmsNoSpace"/>
    public bool DisarmsNoSpace => _options.DisarmsNoSpace;

    /// <summary>Memory that the checksums take.</summary>
    public long ChecksumBytes => _database.Checksums?.MemoryBytes ?? 0;

    /// <summary>Read transactions open on the database file.</summary>
    public int OpenReaders => _database.Statistics.OpenReaders;

    /// <summary>Writes that no commit has made durable yet.</summary>
    public int PendingOperations
    {
        get
        {
            lock (_gate)
                return CountPending();
        }
    }

    /// <summary>Memory of those writes, up to the last complete entry. Without a lock.</summary>
    public long PendingBytes => Volatile.Read(ref _pendingBytes);

    /// <summary>So much is pending that <see cref="EndApply"/> waits, or would if there were a commit loop on another thread.</summary>
    public bool IsFull
    {
        get
        {
            lock (_gate)
                return IsFullNow();
        }
    }

    /// <summary>Opens or creates the database file and its ten buckets.</summary>
    /// <exception cref="CorruptException">The file is damaged.</exception>
    /// <exception cref="IOException">The disk refuses.</exception>
    public static BatchingBackend Open(IFileSystem files, string path, BackendOptions options, TimeProvider time) => new(files, path, options, time);

    /// <summary>Commits from now on every <see cref="BackendOptions.BatchInterval"/> or when the batch is full. Before that (or
    /// without it) the owner calls <see cref="CommitIfPending"/>.</summary>
    public void StartCommitLoop(IExecutor executor)
    {
        Invariant.Holds(_commits is null, "the commit loop runs already");
        _mayWait = executor.HasThreads;
        _commits = new CommitLoop(() => CommitIfPending(), HasPending, FailOnce, executor, _options.BatchInterval, _time);
    }

    /// <summary>Apply thread: the writes until <see cref="EndApply"/> belong to this raft entry.</summary>
    public void BeginApply(ulong index, ulong term)
    {
        lock (_gate)
        {
            Invariant.Holds(!_inEntry, $"entry {index} begins inside entry {_entry.Index}");
            Invariant.Holds(index > _position.Index, $"entry {index} is in the database already, which is at {_position.Index}");
            _entry = new LogPosition(index, term);
            _entryThread = Environment.CurrentManagedThreadId;
            _inEntry = true;
        }
    }

    /// <summary>Apply thread: the entry is complete; its writes and its index may be committed from now on. Waits for
    /// the disk if too much is pending.</summary>
    public void EndApply()
    {
        lock (_gate)
        {
            Invariant.Holds(_inEntry, "no entry is being applied");
            _inEntry = false;
            _position = _entry;
            if (_sealersWaiting > 0)
                Monitor.PulseAll(_gate);
            NotePendingBytes();
            // At half of the bytes, so that applying goes on during the commit.
            bool isBatchFull = _active.Operations >= _options.BatchLimit || _active.Bytes >= _options.MaxPendingBytes() / 2;
            if (isBatchFull && _health == BackendHealth.Ok)
                _commits?.CommitSoon(); // On a full disk there is no hurry, even if the batch is full.
            else if (_active.Operations > 0)
                _commits?.CommitInTime();
            while (_mayWait && IsFullNow() && _health != BackendHealth.Failed && !_isAbandoned)
                Monitor.Wait(_gate);
        }
    }

    /// <summary>Stores raft's membership with the next commit.</summary>
    public void SetConfState(ConfState state)
    {
        lock (_gate)
        {
            _confState = state;
            _confStateIsNew = true;
            _commits?.CommitInTime();
        }
    }

    /// <summary>Makes everything applied so far durable, also a mere move of the index.</summary>
    /// <returns>False if the disk has no room: nothing was lost, see <see cref="Health"/>.</returns>
    /// <exception cref="IOException">The commit failed for good.</exception>
    public bool CommitNow() => Commit(force: true);

    /// <summary>As <see cref="CommitNow"/>, but does nothing if no write is pending: what the timer of a batch interval does.</summary>
    public bool CommitIfPending() => Commit(force: _isEmptyCommitWanted);

    /// <summary>Has the commit loop commit also if nothing is pending: every commit frees pages that earlier ones gave up.</summary>
    public void RequestEmptyCommit()
    {
        _isEmptyCommitWanted = true;
        _commits?.CommitSoon();
    }

    /// <summary>CRC-32C over every bucket (Maintenance.Hash). Commits first.</summary>
    public uint Hash()
    {
        CommitNow();
        return Read(static view => BackendHash.Compute(view.Pages.Transaction, view.Pages.Format));
    }

    /// <summary>Does all steps of <see cref="FileCleaning.Rewrite(BatchingBackend, long)"/>.</summary>
    /// <exception cref="IOException">The disk refuses, for example because it has no room for the copy; nothing changed then.</exception>
    public void Defragment()
    {
        foreach (long _ in FileCleaning.Rewrite(this, FileCleaning.StepBytes))
        {
        }
    }

    /// <summary>Puts another database file in the place of this one, as received from the leader. Everything that is pending
    /// is dropped. The rooms above have to read their state again. Apply thread, between entries.</summary>
    /// <param name="newFile">A complete database file in the same directory; renamed.</param>
    public void ReplaceDatabase(string newFile)
    {
        lock (_committing)
        {
            lock (_gate)
            {
                Invariant.Holds(!_inEntry, "the database cannot be replaced inside an entry");
                DropPending();
                _confStateIsNew = false;
            }
            ReplaceFile(newFile);
            ReadPosition();
        }
    }

    /// <summary>A consistent copy of the whole file to stream; commits first, so it has everything applied so far.</summary>
    /// <exception cref="IOException">The disk has no room for that commit.</exception>
    public BackendSnapshot OpenSnapshot()
    {
        lock (_committing)
        {
            if (new DatabaseDamage(this).ListQuarantined() is [var first, ..])
                throw new CorruptException(_path, -1, $"a snapshot would have the damaged record of revision {first.Revision}");
            if (!CommitLocked(force: true))
                throw new IOException("a snapshot needs a commit, for which the disk has no room");
            long opened = _time.GetTimestamp();
            return new BackendSnapshot(
                _database.BeginSnapshot(), Key, () => _options.Observer?.SnapshotRead(_time.GetElapsedTime(opened)));
        }
    }

    public void Put(Bucket bucket, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => Change(bucket, key, value);

    public void Delete(Bucket bucket, ReadOnlyMemory<byte> key) => Change(bucket, key, null);

    public ReadOnlyMemory<byte>? Get(Bucket bucket, ReadOnlyMemory<byte> key)
    {
        BackendView view = Pin();
        try
        {
            return view.Get(bucket, key);
        }
        finally
        {
            view.Unpin();
        }
    }

    public IReadOnlyList<KeyValuePair<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> Scan(Bucket bucket)
    {
        Invariant.Holds(bucket != Bucket.Key, "bucket key is too large to be listed");
        return Read(view => view.List(bucket));
    }

    /// <summary>The member broke, perhaps in the middle of an entry that nobody will complete: nothing is committed from here on, and nobody
    /// waits for the end of the entry.</summary>
    public void Abandon()
    {
        _isAbandoned = true;
        lock (_gate)
            Monitor.PulseAll(_gate);
    }

    /// <summary>Commits and closes the file.</summary>
    public void Dispose()
    {
        _commits?.Dispose();
        lock (_committing)
        {
            try
            {
                if (_health != BackendHealth.Failed && !_isAbandoned && !_inEntry)
                    CommitLocked(force: true);
            }
            catch (CorruptException) when (_options.Damaged is not null)
            {
                // The owner has been told. Its log has these writes, and its next start needs the file closed.
            }
            _isClosed = true;
            _view.Unpin();
            _database.Dispose();
        }
    }

    // ---- for Mvcc ----

    /// <summary>Apply thread: grows with each write within one entry.</summary>
    internal int ActiveOperations => _active.Operations;

    /// <summary>Apply thread: memory for one record's value, to be filled and then appended.</summary>
    internal Memory<byte> TakeRecordMemory(int bytes) => _recordMemory.Take(bytes);

    /// <summary>Apply thread: adds a record that is newer than all others.</summary>
    internal void AppendRecord(Revision revision, bool tombstone, ReadOnlyMemory<byte> value) =>
        _active.AppendRecord(new Record(revision, tombstone, value));

    /// <summary>Pins the current view. Any thread; the caller unpins it.</summary>
    /// <exception cref="EtcdException">The database is closed.</exception>
    internal BackendView Pin()
    {
        while (true)
        {
            BackendView view = Volatile.Read(ref _view);
            if (view.TryPin())
                return view;
            // A view is given up only after its successor is in place, except the last one.
            if (ReferenceEquals(view, Volatile.Read(ref _view)))
                throw new EtcdException(EtcdError.Stopped);
        }
    }

    /// <summary>As <see cref="Pin"/>, for a reader that cannot stop half-way: see <see cref="BackendView.IsLenient"/>.</summary>
    internal BackendView PinLenient()
    {
        BackendView shared = Pin();
        if (shared.Pages.Format.Quarantine is null)
            return shared;
        var own = new BackendView(shared.Pages, shared.Batches) { IsLenient = true };
        shared.Unpin();
        return own;
    }

    /// <summary>Commits everything pending and, in the same transaction, deletes what the judge does not want to keep.</summary>
    /// <returns>False if the disk has no room, or a defragmentation is copying the records: nothing was deleted.</returns>
    internal bool Sweep(RecordSweep sweep, IRecordJudge judge)
    {
        lock (_committing)
            return !KeepsRecords && CommitLocked(force: true, Delete, sweep.LastMain);

        int Delete(BoltWriteTransaction transaction)
        {
            sweep.Run(transaction, Format, judge, Math.Max(_options.MaxPendingBytes() / 2, 1));
            return sweep.Deleted;
        }
    }

    /// <summary>Looks for pages to move; see <see cref="BoltPacker"/>. Nobody waits meanwhile.</summary>
    internal bool FindPages(BoltPacker packer, int maxPages) => Read(view => packer.Find(view.Pages.Transaction, maxPages));

    /// <inheritdoc cref="BoltReadTransaction.ReleasePages"/>
    internal void ReleasePages()
    {
        BackendView view = Pin();
        view.Pages.Transaction.ReleasePages();
        view.Unpin();
    }

    /// <summary>Moves the pages that were found, with everything pending in the same transaction.</summary>
    /// <exception cref="IOException">The disk has no room for a commit, or refuses.</exception>
    internal void MovePages(BoltPacker packer)
    {
        lock (_committing)
        {
            Planted.Bug("DefragmentationDropsPending", DropPending);
            bool isCommitted = CommitLocked(force: true, transaction =>
            {
                packer.Move(transaction);
                return 0;
            });
            if (!isCommitted)
                throw new IOException("defragmentation needs a commit, for which the disk has no room");
        }
    }

    /// <inheritdoc cref="BoltDatabase.CutFile"/>
    internal bool CutFile(long maxBytes)
    {
        lock (_committing)
            return _database.CutFile(maxBytes);
    }

    /// <summary>The disk, and the file on it.</summary>
    internal (IFileSystem Files, string Path) Location => (_files, _path);

    /// <summary>Runs something while no other thread commits or replaces the database.</summary>
    internal T BetweenCommits<T>(Func<BoltDatabase, T> work)
    {
        lock (_committing)
            return work(_database);
    }

    /// <summary>Asks the commit loop not to wait for the interval.</summary>
    internal void RequestCommit() => _commits?.CommitSoon();

    private T Read<T>(Func<BackendView, T> read)
    {
        BackendView view = Pin();
        try
        {
            return read(view);
        }
        finally
        {
            view.Unpin();
        }
    }

    // ---- committing ----

    private bool Commit(bool force)
    {
        lock (_committing)
            return CommitLocked(force);
    }

    /// <param name="force">Also if nothing is pending.</param>
    /// <param name="also">Does more in the same transaction, after the pending writes, and says how many records it deleted.</param>
    /// <param name="lastDeletedMain">It deletes no record of a later revision.</param>
    private bool CommitLocked(bool force, Func<BoltWriteTransaction, int>? also = null, long lastDeletedMain = 0)
    {
        if (_isClosed)
            throw new EtcdException(EtcdError.Stopped);
        if (_health == BackendHealth.Failed)
            throw new IOException("the database refuses commits after one failed");
        _isEmptyCommitWanted = false;
        (PendingBatch[] batches, LogPosition position, ConfState? confState) = Seal();
        if (batches.Length == 0 && confState is null && !force)
            return true;
        try
        {
            CommitReport report = WriteTransaction(batches, position, confState, also);
            _options.Observer?.Committed(report);
            ShowCommitted(batches, confState, lastDeletedMain);
            _health = BackendHealth.Ok;
            return true;
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full))
        {
            _health = BackendHealth.OutOfSpace;
            _options.Observer?.OutOfSpace(full);
            return false;
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }
    }

    private CommitReport WriteTransaction(PendingBatch[] batches, LogPosition position, ConfState? confState, Func<BoltWriteTransaction, int>? also)
    {
        long started = _time.GetTimestamp();
        Planted.Bug("IndexApartFromEffects", () => { using BoltWriteTransaction effects = _database.BeginWrite(); CommitWriter.Write(effects, batches, Format); effects.Commit(); });
        FailPoint.Reach("beforeStartDBTxn");
        using BoltWriteTransaction transaction = _database.BeginWrite();
        FailPoint.Reach("afterStartDBTxn");
        int operations = CommitWriter.Write(transaction, batches, Format);
        operations += also?.Invoke(transaction) ?? 0;
        FailPoint.Reach("commitBeforePreCommitHook");
        CommitWriter.WritePosition(transaction, position, confState);
        FailPoint.Reach("commitAfterPreCommitHook");
        FailPoint.Reach("beforeCommit");
        BoltCommitTimes times = transaction.Commit();
        FailPoint.Reach("afterCommit");
        return new CommitReport(operations, _time.GetElapsedTime(started), times.Rebalance, times.Spill, times.Write);
    }

    internal void DropPending()
    {
        lock (_gate)
        {
            _sealed.Clear();
            _active = new PendingBatch();
            NotePendingBytes();
        }
    }

    private (PendingBatch[] Batches, LogPosition Position, ConfState? ConfState) Seal()
    {
        lock (_gate)
        {
            Invariant.Holds(!_inEntry || _entryThread != Environment.CurrentManagedThreadId, "a commit inside an entry would wait for itself");
            _sealersWaiting++;
            while (_inEntry && !_isAbandoned)
                Monitor.Wait(_gate);
            _sealersWaiting--;
            if (_isAbandoned)
                throw new IOException("the database refuses commits because the member has stopped");
            bool isPending = _active.Operations > 0;
            Planted.Bug("IndexAheadOfEffects", ref isPending, _active.Operations >= 8);
            if (isPending)
            {
                _sealed.Add(_active);
                _active = new PendingBatch();
                ShowView(_pages);
            }
            return ([.. _sealed], _position, _confStateIsNew ? _confState : null);
        }
    }

    private void ShowCommitted(PendingBatch[] batches, ConfState? confState, long lastDeletedMain)
    {
        var pages = new CommittedPages(_database.BeginRead(), Format);
        FailPoint.Reach("beforeWritebackBuf");
        lock (_gate)
        {
            foreach (PendingBatch batch in batches)
            {
                if (batch.Records.Count > 0 && batch.Records[0].Revision.Main > lastDeletedMain)
                    batch.Lasting.MoveTo(pages);
            }
            _sealed.RemoveRange(0, batches.Length);
            NotePendingBytes();
            if (ReferenceEquals(confState, _confState))
                _confStateIsNew = false;
            ShowView(pages);
            Monitor.PulseAll(_gate);
        }
        FailPoint.Reach("afterWritebackBuf");
    }

    // Under _gate: readers that come from now on see these pages and all batches.
    private void ShowView(CommittedPages pages)
    {
        BackendView old = _view;
        _pages = pages;
        Volatile.Write(ref _view, new BackendView(pages, [.. _sealed, _active]));
        old.Unpin();
    }

    /// <summary>Without commits the log would grow for ever, so whatever ends the commit loop ends the member.</summary>
    private void FailOnce(Exception failure)
    {
        if (_health != BackendHealth.Failed && !_isAbandoned)
            Fail(failure);
    }

    private void Fail(Exception failure)
    {
        _health = BackendHealth.Failed;
        lock (_gate)
            Monitor.PulseAll(_gate);
        _options.Observer?.Failed(failure);
    }

    private void Change(Bucket bucket, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        Invariant.Holds(bucket != Bucket.Key, "records of bucket key are only appended");
        if (_inEntry)
        {
            _active.Change(bucket, key, value);
            return;
        }
        lock (_gate) // Set-up work before entries are applied.
        {
            _active.Change(bucket, key, value);
            _commits?.CommitInTime();
        }
    }

    private bool HasPending()
    {
        lock (_gate)
            return _confStateIsNew || CountPending() > 0;
    }

    private int CountPending()
    {
        int operations = _active.Operations;
        foreach (PendingBatch batch in _sealed)
            operations += batch.Operations;
        return operations;
    }

    private bool IsFullNow() => _pendingBytes >= _options.MaxPendingBytes() || CountPending() >= _options.MaxPendingOperations;

    private void NotePendingBytes()
    {
        long bytes = _active.Bytes;
        foreach (PendingBatch batch in _sealed)
            bytes += batch.Bytes;
        Volatile.Write(ref _pendingBytes, bytes);
    }

    // ---- the file ----

    private void ReadPosition() => (_position, _confState) = DatabaseSchema.ReadPosition(_pages, _path);

    /// <summary>The old file's pages stay readable for those who pinned a view of it. Inside <see cref="BetweenCommits"/>.</summary>
    internal void ReplaceFile(string newFile)
    {
        try
        {
            _files.Rename(newFile, _path);
            _files.SyncDirectory(Path.GetDirectoryName(_path)!);
            BoltDatabase old = _database;
            (_database, CommittedPages pages) = DatabaseSchema.Open(_files, _path, _options);
            old.Dispose();
            DatabaseSchema.SaveChecksums(_database);
            // The last to unpin the old file frees its blocks, which takes long: not under the lock that every write needs.
            BackendView last = Pin();
            lock (_gate)
                ShowView(pages);
            last.Unpin();
        }
        catch (Exception failure)
        {
            Fail(failure); // Which of the two files is there now is unknown.
            throw;
        }
    }
}
