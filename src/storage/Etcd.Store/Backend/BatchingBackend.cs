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
/// <see cref="PendingWrites"/> has the batches and the view, <see cref="BackendFile"/> the file. The lock here is held during a commit,
/// and is taken before that of the batches.</remarks>
public sealed class BatchingBackend : IBackend, IDisposable
{
    private const double NearQuotaShare = 0.8;

    private readonly BackendOptions _options;
    private readonly TimeProvider _time;
    private readonly PendingWrites _pending;
    private readonly RecordMemory _recordMemory = new();
    private readonly Lock _committing = new();
    private CommitLoop? _commits;
    private Action<ulong>? _saveLogUpTo;
    private bool _isClosed;
    private long _writingSince;
    private volatile bool _isEmptyCommitWanted;

    private BatchingBackend(IFileSystem files, string path, BackendOptions options, TimeProvider time)
    {
        (_options, _time) = (options, time);
        File = new BackendFile(files, path, options, Fail, out CommittedPages pages);
        _pending = new PendingWrites(pages, options) { Applied = DatabaseSchema.ReadPosition(pages, path) };
    }

    /// <summary>Index of the last entry whose effects are here, committed or not; 0 for a new database.</summary>
    public ulong ConsistentIndex => _pending.Applied.Position.Index;

    /// <summary>Term of that entry; 0 if unknown (written by etcd 3.4).</summary>
    public ulong ConsistentTerm => _pending.Applied.Position.Term;

    /// <summary>Raft membership as last stored with <see cref="SetConfState"/>; null if never (or a database of etcd 3.4).</summary>
    public ConfState? ConfState => _pending.Applied.ConfState;

    public BackendHealth Health => _pending.Health;

    /// <summary>What the file is encrypted with; null if it is plain.</summary>
    public DataKey? Key => Format.Key;

    internal DatabaseFormat Format => _pending.Pages.Format;

    internal BackendFile File { get; }

    internal StateOwner Owner => _pending.Owner;

    /// <summary>What a rewrite gives the file. One that is encrypted never becomes plain by itself.</summary>
    internal DataKey? NextKey => _options.Keys.Current ?? Key;

    /// <summary>A defragmentation is copying the records, so a compaction deletes none.</summary>
    public bool KeepsRecords { get; internal set; }

    /// <summary>Closes a database file that was deleted or replaced, perhaps while commits wait.</summary>
    public Action<IFile> Discard { get; set; } = static replaced => replaced.Dispose();

    /// <summary>For how long the present commit has been writing; zero if there is none. Any thread.</summary>
    public TimeSpan CommitTime => Volatile.Read(ref _writingSince) is var since and not 0 ? _time.GetElapsedTime(since) : TimeSpan.Zero;

    /// <summary>Size of the database as etcd reports it: allocated pages × page size.</summary>
    public long SizeBytes => File.Database.SizeBytes;

    /// <summary><see cref="SizeBytes"/> without free pages.</summary>
    public long SizeInUseBytes => File.Database.InUseBytes;

    /// <summary><see cref="SizeInUseBytes"/> for clients and metrics. It includes the pages that a small batch will need, and leaves out
    /// those that the next commit frees, because that commit may be far off.</summary>
    public long ReportedInUseBytes => SizeInUseBytes - (PendingPageBytes - PinnedPageBytes)
        + (Math.Min(PendingBytes, PendingWrites.SmallBatchBytes) / PageSizeBytes * PageSizeBytes);

    public int PageSizeBytes => File.Database.PageSizeBytes;

    /// <summary>Part of <see cref="SizeInUseBytes"/> that a later commit frees, as soon as nobody reads it any more.</summary>
    public long PendingPageBytes => File.Database.PendingBytes;

    /// <summary>Part of <see cref="PendingPageBytes"/> that a long reader keeps in use.</summary>
    public long PinnedPageBytes => File.Database.PinnedBytes;

    /// <summary><see cref="SizeInUseBytes"/> without what the next commit frees: large values are written anew with their neighbours, so that
    /// can be megabytes. Quotas compare with this.</summary>
    public long NeededBytes => SizeInUseBytes - Math.Max(PendingPageBytes - PinnedPageBytes, 0);

    /// <summary>The pages of the last commit, without those that only older readers see. A packed copy has no others.</summary>
    public long LiveBytes => SizeInUseBytes - PendingPageBytes;

    /// <summary>From 80 % of the quota on operators are warned.</summary>
    public bool IsNearQuota => NeededBytes >= QuotaBytes * NearQuotaShare;

    /// <summary>Effective quota in bytes (2 GiB by default); <see cref="long.MaxValue"/> if switched off.</summary>
    public long QuotaBytes => _options.EffectiveQuotaBytes < 0 ? long.MaxValue : _options.EffectiveQuotaBytes;

    /// <inheritdoc cref="BackendOptions.DisarmsNoSpace"/>
    public bool DisarmsNoSpace => _options.DisarmsNoSpace;

    /// <summary>Memory that the checksums take.</summary>
    public long ChecksumBytes => File.Database.Checksums?.MemoryBytes ?? 0;

    /// <summary>Read transactions open on the database file.</summary>
    public int OpenReaders => File.Database.Statistics.OpenReaders;

    /// <summary>Writes that no commit has made durable yet.</summary>
    public int PendingOperations => _pending.Measure().Operations;

    /// <summary>Memory of those writes, up to the last complete entry. Without a lock.</summary>
    public long PendingBytes => _pending.Bytes;

    /// <summary>So much is pending that <see cref="EndApply"/> waits, or would if there were a commit loop on another thread.</summary>
    public bool IsFull => _pending.Measure().IsFull;

    /// <summary>Opens or creates the database file and its ten buckets.</summary>
    /// <exception cref="CorruptException">The file is damaged.</exception>
    /// <exception cref="IOException">The disk refuses.</exception>
    public static BatchingBackend Open(IFileSystem files, string path, BackendOptions options, TimeProvider time) => new(files, path, options, time);

    /// <summary>Commits from now on after an interval of <see cref="BackendOptions"/> or when the batch is full. Before that (or
    /// without it) the owner calls <see cref="CommitIfPending"/>.</summary>
    /// <param name="saveLogUpTo">Called before each commit from now on, with the index of its last entry. It must return only when raft's
    /// log has that entry on disk, so that the database is never ahead of the log.</param>
    public void StartCommitLoop(IExecutor executor, Action<ulong> saveLogUpTo)
    {
        Invariant.Holds(_commits is null, "the commit loop runs already");
        _saveLogUpTo = saveLogUpTo;
        NoteRoom();
        _commits = new CommitLoop(() => CommitIfPending(), _pending.FindInterval, FailUnlessAbandoned, executor, _time);
        _pending.CommitBy(_commits, mayWait: executor.HasThreads);
    }

    /// <summary>The writes until <see cref="EndApply"/> belong to this raft entry.</summary>
    public void BeginApply(ulong index, ulong term) => _pending.BeginEntry(new LogPosition(index, term));

    /// <summary>The entry is complete; its writes and its index may be committed from now on. Waits for
    /// the disk if too much is pending.</summary>
    public void EndApply() => _pending.EndEntry();

    /// <summary>Stores raft's membership with the next commit.</summary>
    public void SetConfState(ConfState state) => _pending.SetConfState(state);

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

    /// <summary>A long job that makes the database grow may take half of the room that the quota had left, and then gives up.</summary>
    public bool HasTakenHalfOfTheRoom(long grownBytes) => grownBytes > QuotaBytes - NeededBytes;

    /// <summary>Does all steps of <see cref="FileCleaning.Rewrite(BatchingBackend, long)"/>.</summary>
    /// <exception cref="IOException">The disk refuses, for example because it has no room for the copy; nothing changed then.</exception>
    public void Defragment()
    {
        foreach (long _ in FileCleaning.Rewrite(this, FileCleaning.StepBytes))
        {
        }
    }

    /// <summary>Puts another database file in the place of this one, as received from the leader. Everything that is pending
    /// is dropped. The rooms above have to read their state again. Between entries.</summary>
    /// <param name="newFile">A complete database file in the same directory; renamed.</param>
    /// <param name="known">What was learned of it while it arrived.</param>
    public void ReplaceDatabase(string newFile, KnownPages? known = null)
    {
        Owner.Assert();
        using (LockCommits())
        {
            Invariant.Holds(!_pending.IsInEntry, "the database cannot be replaced inside an entry");
            Generation++;
            _pending.Drop();
            ReplaceFile(newFile, known, isCopy: false);
            _pending.Applied = DatabaseSchema.ReadPosition(_pending.Pages, File.Path);
        }
    }

    /// <summary>A consistent copy of the whole file to stream; commits first, so it has everything applied so far.</summary>
    /// <exception cref="IOException">The disk has no room for that commit.</exception>
    public BackendSnapshot OpenSnapshot()
    {
        using (LockCommits())
        {
            new DatabaseDamage(this).RejectSnapshotIfQuarantined();
            if (!CommitLocked(force: true))
                throw new IOException("a snapshot needs a commit, for which the disk has no room");
            long opened = _time.GetTimestamp();
            return new BackendSnapshot(
                File.Database.BeginSnapshot(), Format, File.Path, () => _options.Observer?.SnapshotRead(_time.GetElapsedTime(opened)));
        }
    }

    public void Put(Bucket bucket, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) => _pending.Change(bucket, key, value);

    public void Delete(Bucket bucket, ReadOnlyMemory<byte> key) => _pending.Change(bucket, key, null);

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
    public void Abandon() => _pending.Abandon();

    /// <summary>Commits and closes the file.</summary>
    public void Dispose()
    {
        _commits?.Dispose();
        using (LockCommits())
        {
            try
            {
                if (Health != BackendHealth.Failed && !_pending.IsAbandoned && !_pending.IsInEntry)
                    CommitLocked(force: true);
            }
            catch (CorruptException) when (_options.Damaged is not null)
            {
                // The owner has been told. Its log has these writes, and its next start needs the file closed.
            }
            _isClosed = true;
            _pending.Close();
            File.Dispose();
        }
    }

    // ---- for Mvcc ----

    /// <summary>Grows with each write within one entry.</summary>
    internal int ActiveOperations => _pending.Active.Operations;

    /// <summary>Memory for one record's value, to be filled and then appended.</summary>
    internal Memory<byte> TakeRecordMemory(int bytes) => _recordMemory.Take(bytes);

    /// <summary>Adds a record that is newer than all others.</summary>
    internal void AppendRecord(Revision revision, bool tombstone, ReadOnlyMemory<byte> value) =>
        _pending.Active.AppendRecord(new Record(revision, tombstone, value));

    /// <summary>How often <see cref="ReplaceDatabase"/> has run. Apply thread, or under the lock of commits.</summary>
    internal int Generation { get; private set; }

    /// <summary>Pins the current view. Any thread; the caller unpins it.</summary>
    /// <exception cref="EtcdException">The database is closed.</exception>
    internal BackendView Pin() => _pending.Pin();

    /// <summary>Commits everything pending and, in the same transaction, deletes what the judge does not want to keep.</summary>
    /// <param name="generation">Of the database that the earlier batches have swept. In another one, this batch could delete a tombstone
    /// and leave the put before it, which would bring the key back.</param>
    /// <returns>False if nothing was deleted: the database was replaced, the disk has no room, a defragmentation copies the records,
    /// or a page is damaged.</returns>
    internal bool Sweep(RecordSweep sweep, IRecordJudge judge, int generation)
    {
        try
        {
            using (LockCommits())
                return generation == Generation && !KeepsRecords && CommitLocked(force: true, Delete, sweep.LastMain);
        }
        catch (CorruptException) when (Health != BackendHealth.Failed)
        {
            return false;
        }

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
    /// <exception cref="CorruptException">A page is damaged: nothing was moved.</exception>
    internal void MovePages(BoltPacker packer)
    {
        using (LockCommits())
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
        using (LockCommits())
            return File.Database.CutFile(maxBytes);
    }

    /// <summary>Runs something while no other thread commits or replaces the database.</summary>
    internal T BetweenCommits<T>(Func<BoltDatabase, T> work)
    {
        using (LockCommits())
            return work(File.Database);
    }

    /// <summary>Puts another file in the place of this one, under what is pending. Inside <see cref="BetweenCommits"/>.</summary>
    internal void ReplaceFile(string newFile, KnownPages? known, bool isCopy)
    {
        // Whoever closes a deleted file last waits until its blocks are free, and that must not be a reader or a commit.
        IFile? replaced = File.TryOpenAgain();
        try
        {
            _pending.ShowOtherFile(File.Replace(newFile, known));
            if (replaced is not null)
                Discard(replaced);
        }
        catch (Exception failure)
        {
            replaced?.Dispose();
            // A copy that could not take the name has changed nothing.
            if (!isCopy || failure is not FileInUseException || !File.Files.FileExists(newFile))
                Fail(failure);
            throw;
        }
    }

    internal void DropPending() => _pending.Drop();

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

    private Lock.Scope LockCommits()
    {
        ThreadRules.AssertMayBlock("a commit is awaited");
        return _committing.EnterScope();
    }

    private bool Commit(bool force)
    {
        using (LockCommits())
            return CommitLocked(force);
    }

    /// <param name="force">Also if nothing is pending.</param>
    /// <param name="also">Does more in the same transaction, after the pending writes, and says how many records it deleted.</param>
    /// <param name="lastDeletedMain">It deletes no record of a later revision.</param>
    private bool CommitLocked(bool force, Func<BoltWriteTransaction, int>? also = null, long lastDeletedMain = 0)
    {
        if (_isClosed)
            throw new EtcdException(EtcdError.Stopped);
        if (Health == BackendHealth.Failed)
            throw new IOException("the database refuses commits after one failed");
        _isEmptyCommitWanted = false;
        SealedWrites writes = _pending.Seal();
        if (writes is { Batches: [], ConfState: null } && !force)
            return true;
        _saveLogUpTo?.Invoke(writes.Position.Index);
        bool isWritten = false;
        Volatile.Write(ref _writingSince, _time.GetTimestamp());
        try
        {
            CommitReport report = WriteTransaction(writes, also);
            isWritten = true;
            _options.Observer?.Committed(report);
            _pending.ShowCommitted(writes, new CommittedPages(File.Database.BeginRead(), Format), lastDeletedMain);
            _pending.Health = BackendHealth.Ok;
            NoteRoom();
            return true;
        }
        catch (IOException full) when (DiskErrors.IsNoSpace(full) && Health != BackendHealth.Failed)
        {
            _pending.Health = BackendHealth.OutOfSpace;
            _options.Observer?.OutOfSpace(full);
            return false;
        }
        catch (CorruptException damage) when (also is not null && !isWritten && _options.Damaged is not null)
        {
            // The additional work can wait for a repair. The writes stay pending, and their own commit may not need that page.
            _options.Damaged(damage);
            throw;
        }
        catch (Exception failure)
        {
            Fail(failure);
            throw;
        }
        finally
        {
            Volatile.Write(ref _writingSince, 0);
        }
    }

    // Pages are half full and are written anew with their neighbours, so a batch can take several times its bytes.
    private void NoteRoom() => _pending.IsFarFromQuota = NeededBytes + (8 * PendingWrites.SmallBatchBytes) < QuotaBytes * NearQuotaShare;

    private CommitReport WriteTransaction(SealedWrites writes, Func<BoltWriteTransaction, int>? also)
    {
        long started = _time.GetTimestamp();
        Planted.Bug("IndexApartFromEffects", () =>
        {
            using BoltWriteTransaction effects = File.Database.BeginWrite();
            CommitWriter.Write(effects, writes.Batches, Format);
            effects.Commit();
        });
        FailPoint.Reach("beforeStartDBTxn");
        using BoltWriteTransaction transaction = File.Database.BeginWrite();
        FailPoint.Reach("afterStartDBTxn");
        int operations = CommitWriter.Write(transaction, writes.Batches, Format);
        operations += also?.Invoke(transaction) ?? 0;
        FailPoint.Reach("commitBeforePreCommitHook");
        CommitWriter.WritePosition(transaction, writes.Position, writes.ConfState);
        FailPoint.Reach("commitAfterPreCommitHook");
        FailPoint.Reach("beforeCommit");
        BoltCommitTimes times = transaction.Commit();
        FailPoint.Reach("afterCommit");
        return new CommitReport(operations, _time.GetElapsedTime(started), times.Rebalance, times.Spill, times.Write);
    }

    /// <summary>Without commits the log would grow for ever, so whatever ends the commit loop ends the member.</summary>
    private void FailUnlessAbandoned(Exception failure)
    {
        if (!_pending.IsAbandoned)
            Fail(failure);
    }

    private void Fail(Exception failure)
    {
        if (Health == BackendHealth.Failed)
            return;
        _pending.Health = BackendHealth.Failed;
        _options.Observer?.Failed(failure);
    }
}
