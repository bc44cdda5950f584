using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;

namespace Etcd.Store.Backend;

/// <summary>What one commit writes.</summary>
/// <param name="ConfState">Null if it did not change.</param>
internal readonly record struct SealedWrites(PendingBatch[] Batches, LogPosition Position, ConfState? ConfState);

/// <summary>The writes that no commit has made durable yet, and the view in which readers see them on top of the pages.</summary>
/// <remarks>A batch is sealed between entries, so an entry's writes and its index commit together or not at all. If the disk is full,
/// the sealed batches stay. The lock is held for moments only.</remarks>
internal sealed class PendingWrites
{
    /// <summary>Bytes below which a batch may wait for <see cref="BackendOptions.QuietInterval"/>.</summary>
    public const int SmallBatchBytes = 512 << 10;

    private const int SmallBatchOperations = 1000;

    private readonly BackendOptions _options;
    private readonly object _gate = new();
    private readonly List<PendingBatch> _sealed = [];
    private BackendView _view;
    private CommitLoop? _commits;
    private bool _mayWait;
    private LogPosition _position, _entry;
    private ConfState? _confState;
    private bool _confStateIsNew;
    private int _entryThread;
    private int _sealersWaiting;
    private long _bytes;
    private volatile BackendHealth _health;
    private volatile bool _isAbandoned;

    public PendingWrites(CommittedPages pages, BackendOptions options) => (_view, _options) = (new BackendView(pages, [Active]), options);

    /// <summary>Of all stores that write to this database.</summary>
    public StateOwner Owner { get; } = new(ThreadRole.Apply, "the store");

    public PendingBatch Active { get; private set; } = new();

    public CommittedPages Pages => Volatile.Read(ref _view).Pages;

    public bool IsInEntry { get; private set; }

    public bool IsAbandoned => _isAbandoned;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Whether a small batch cannot bring the database near its quota. The quota counts only committed pages.</summary>
    public bool IsFarFromQuota { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public BackendHealth Health
    {
        get => _health;
        set
        {
            _health = value;
            if (value == BackendHealth.Failed)
                WakeWaiters();
        }
    }

    public (LogPosition Position, ConfState? ConfState) Applied
    {
        get
        {
            lock (_gate)
                return (_position, _confState);
        }
        set
        {
            lock (_gate)
                (_position, _confState, _confStateIsNew) = (value.Position, value.ConfState, false);
        }
    }

    public (int Operations, bool IsFull) Measure()
    {
        lock (_gate)
            return (CountOperations(), IsFull());
    }

    /// <summary>How long the pending writes may wait for their commit; null if none is pending.</summary>
    public TimeSpan? FindInterval()
    {
        lock (_gate)
            return _confStateIsNew || CountOperations() > 0 ? ChooseInterval() : null;
    }

    /// <param name="mayWait">The loop runs on another thread.</param>
    public void CommitBy(CommitLoop commits, bool mayWait)
    {
        (_commits, _mayWait) = (commits, mayWait);
        commits.CommitWithin(_options.BatchInterval);
    }

    public void BeginEntry(LogPosition entry)
    {
        Owner.Assert();
        lock (_gate)
        {
            Invariant.Holds(!IsInEntry, $"entry {entry.Index} begins inside entry {_entry.Index}");
            Invariant.Holds(
                entry.Index > _position.Index, $"entry {entry.Index} is in the database already, which is at {_position.Index}");
            (_entry, _entryThread, IsInEntry) = (entry, Environment.CurrentManagedThreadId, true);
        }
    }

    public void EndEntry()
    {
        lock (_gate)
        {
            Invariant.Holds(IsInEntry, "no entry is being applied");
            IsInEntry = false;
            _position = _entry;
            if (_sealersWaiting > 0)
                Monitor.PulseAll(_gate);
            NoteBytes();
            // At half of the bytes, so that applying goes on during the commit.
            bool isBatchFull = Active.Operations >= _options.BatchLimit || Active.Bytes >= _options.MaxPendingBytes() / 2;
            if (isBatchFull && _health == BackendHealth.Ok)
                _commits?.CommitSoon(); // On a full disk there is no hurry, even if the batch is full.
            else if (Active.Operations > 0)
                _commits?.CommitWithin(ChooseInterval());
            while (_mayWait && IsFull() && _health != BackendHealth.Failed && !_isAbandoned)
                Monitor.Wait(_gate);
        }
    }

    public void SetConfState(ConfState state)
    {
        Owner.Assert();
        lock (_gate)
        {
            (_confState, _confStateIsNew) = (state, true);
            _commits?.CommitWithin(_options.BatchInterval);
        }
    }

    /// <param name="value">Null deletes.</param>
    public void Change(Bucket bucket, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        Owner.Assert();
        Invariant.Holds(bucket != Bucket.Key, "records of bucket key are only appended");
        if (IsInEntry)
        {
            Active.Change(bucket, key, value);
            return;
        }
        lock (_gate) // Set-up work before entries are applied.
        {
            Active.Change(bucket, key, value);
            _commits?.CommitWithin(_options.BatchInterval);
        }
    }

    public BackendView Pin()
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

    /// <summary>Waits for the end of the present entry.</summary>
    public SealedWrites Seal()
    {
        lock (_gate)
        {
            Invariant.Holds(
                !IsInEntry || _isAbandoned || _entryThread != Environment.CurrentManagedThreadId,
                "a commit inside an entry would wait for itself");
            _sealersWaiting++;
            while (IsInEntry && !_isAbandoned)
                Monitor.Wait(_gate);
            _sealersWaiting--;
            if (_isAbandoned)
                throw new IOException("the database refuses commits because the member has stopped");
            bool isPending = Active.Operations > 0;
            Planted.Bug("IndexAheadOfEffects", ref isPending, Active.Operations >= 8);
            if (isPending)
            {
                _sealed.Add(Active);
                Active = new PendingBatch();
                ShowView(Pages);
            }
            return new SealedWrites([.. _sealed], _position, _confStateIsNew ? _confState : null);
        }
    }

    /// <param name="pages">Of the commit that has written them.</param>
    /// <param name="lastDeletedMain">That commit has deleted no record of a later revision.</param>
    public void ShowCommitted(in SealedWrites written, CommittedPages pages, long lastDeletedMain)
    {
        FailPoint.Reach("beforeWritebackBuf");
        lock (_gate)
        {
            foreach (PendingBatch batch in written.Batches)
            {
                if (batch.Records.Count > 0 && batch.Records[0].Revision.Main > lastDeletedMain)
                    batch.Lasting.MoveTo(pages);
            }
            _sealed.RemoveRange(0, written.Batches.Length);
            NoteBytes();
            if (ReferenceEquals(written.ConfState, _confState))
                _confStateIsNew = false;
            ShowView(pages);
            Monitor.PulseAll(_gate);
        }
        FailPoint.Reach("afterWritebackBuf");
    }

    /// <summary>The old file's pages stay readable for those who have pinned a view of it.</summary>
    public void ShowOtherFile(CommittedPages pages)
    {
        // The last to unpin the old file frees its blocks, which takes long: not under the lock that every write needs.
        BackendView last = Pin();
        lock (_gate)
            ShowView(pages);
        last.Unpin();
    }

    public void Drop()
    {
        lock (_gate)
        {
            _sealed.Clear();
            Active = new PendingBatch();
            NoteBytes();
        }
    }

    public void Abandon()
    {
        _isAbandoned = true;
        WakeWaiters();
    }

    /// <summary>No reader gets a view after this.</summary>
    public void Close() => _view.Unpin();

    private void WakeWaiters()
    {
        lock (_gate)
            Monitor.PulseAll(_gate);
    }

    // Under the lock: readers that come from now on see these pages and all batches.
    private void ShowView(CommittedPages pages)
    {
        BackendView old = _view;
        Volatile.Write(ref _view, new BackendView(pages, [.. _sealed, Active]));
        old.Unpin();
    }

    // Under the lock. Members, users and alarms do not wait, because tools read them from the file of a member that was killed.
    private TimeSpan ChooseInterval()
    {
        bool isSmall = _bytes < SmallBatchBytes && Active.Operations < SmallBatchOperations;
        bool mayWait = isSmall && Active.HasOnlyKeysAndLeases && !_confStateIsNew && IsFarFromQuota && _health == BackendHealth.Ok;
        return mayWait && _options.QuietInterval is { } quiet ? quiet : _options.BatchInterval;
    }

    private int CountOperations()
    {
        int operations = Active.Operations;
        foreach (PendingBatch batch in _sealed)
            operations += batch.Operations;
        return operations;
    }

    private bool IsFull() => _bytes >= _options.MaxPendingBytes() || CountOperations() >= _options.MaxPendingOperations;

    private void NoteBytes()
    {
        long bytes = Active.Bytes;
        foreach (PendingBatch batch in _sealed)
            bytes += batch.Bytes;
        Volatile.Write(ref _bytes, bytes);
    }
}
