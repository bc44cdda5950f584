using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Memory;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Space;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;
using Etcd.Store.Backend;
using Etcd.Store.Lease;
using Etcd.Store.Mvcc.Index;
using Etcd.Store.Watch;

namespace Etcd.Store.Mvcc;

/// <summary>The multi-version key-value store. It implements Range, Put, DeleteRange, Txn, Compact and HashKV.</summary>
/// <remarks>One apply thread writes; any number of threads read without a lock shared with it. Nothing that was written is
/// visible to readers and watchers before <see cref="Publish"/>.</remarks>
public sealed class MvccStore : IDisposable
{
    /// <summary>The number of index pages (2 MB) that a batch may copy before it is published early.</summary>
    private static int MaxCopiedPages => Limit.Of(1024, least: 1);

    /// <summary>The memory that a deleted key takes until the commit: in the batch, in the key's history and in the database's
    /// tree.</summary>
    private const int DeletedKeyBytes = 200;

    /// <summary>With a key of up to this length, <see cref="DeletedKeyBytes"/> and two copies of the key make 256 bytes.</summary>
    private const int ShortKeyBytes = 28;

    private readonly BatchingBackend _backend;
    private readonly ILeaseKeys _leases;
    private readonly MvccOptions _options;
    private readonly ChangeLog _changes;
    private readonly ResponseBuffer _response;
    private KeyIndex _index;
    private StoreWriter _writer;
    private Compactor _compactor;
    private long _compactedRevision;
    private bool _isDirty;
    private volatile ReplacedState? _replaced;

    private MvccStore(BatchingBackend backend, ILeaseKeys leases, MvccOptions options)
    {
        _backend = backend;
        _leases = leases;
        _options = options;
        MaxKeyListBytes = Math.Min(Limit.Of(32 << 20, least: 32), options.Memory.FloorOf(MemoryUse.Work) * 3 / 4);
        _response = new ResponseBuffer(MaxKeyListBytes);
        _changes = new ChangeLog(options.Memory.LimitOf(MemoryUse.Backlog) / 4);
        (_index, _writer, _compactor) = Load();
        Watches = new WatchHub(this, options);
    }

    /// <summary>Revision of the last published write; 1 for an empty store.</summary>
    public long CurrentRevision => Volatile.Read(ref _index).Current.CurrentRevision;

    /// <summary>The revision of the last applied write, published or not. A later request that does not touch keys, such as a lease grant,
    /// reports it in its response header. Only the apply thread may read it.</summary>
    public long AppliedRevision => _writer.CurrentRevision;

    /// <summary>The revision below which reads are rejected; -1 before the first compaction.</summary>
    public long CompactedRevision => Volatile.Read(ref _index).Current.CompactedRevision;

    /// <summary>Keys that exist, at the published revision.</summary>
    public long KeyCount
    {
        get
        {
            IndexSnapshot snapshot = PinIndex();
            try
            {
                return snapshot.View.CountLiveTotal();
            }
            finally
            {
                snapshot.Unpin();
            }
        }
    }

    /// <summary>Memory that keys and their revisions take.</summary>
    public long IndexBytes => Index.UsedBytes;

    /// <summary>Estimates the memory for copied index pages when one request changes this many keys, each in a different page at
    /// worst.</summary>
    public long CopyBytesFor(long keys) => Math.Min(keys * IndexPage.Bytes, Index.UsedPageBytes);

    /// <summary>The memory that the <see cref="KeyList"/>s of one response may take.</summary>
    public long MaxKeyListBytes { get; }

    public WatchHub Watches { get; }

    /// <summary>Counts the operations that the store has performed.</summary>
    public StoreCounts Counts { get; } = new();

    /// <summary>Hashes remembered from compactions, newest first (at most 10).</summary>
    public IReadOnlyList<KeyValueHash> CompactionHashes => Volatile.Read(ref _compactor).Hashes;

    /// <summary>Whether a compaction is scheduled and not finished.</summary>
    public bool HasCompactionWork => Volatile.Read(ref _compactor).HasWork;

    /// <summary>Called on the apply thread when a compaction may begin.</summary>
    public Action? CompactionArrived { get; set; }

    /// <summary>A counter that grows with each write to any bucket during one entry. Only the apply thread may read it.</summary>
    internal int DatabaseWrites => _backend.ActiveOperations;

    /// <summary>What all keys take, published or not. Only the apply thread may read it.</summary>
    internal KeySizes AppliedSizes => _index.Total;

    /// <summary>The listener that is notified of deleted keys. It is set before the first entry is applied.</summary>
    public IDeletionListener? Deletions { get => _changes.Deletions; set => _changes.Deletions = value; }

    /// <summary>Whether the next <see cref="Publish"/> also compacts the index.</summary>
    public bool HasIndexWork => _compactor.IndexBacklog > 0;

    /// <summary>Builds the key index from the database, attaches keys to their leases, and schedules again a compaction that a
    /// stop interrupted.</summary>
    /// <exception cref="CorruptException">A record is damaged.</exception>
    /// <exception cref="WireFormatException">A record is not a key-value pair.</exception>
    public static MvccStore Open(BatchingBackend backend, ILeaseKeys leases, MvccOptions options) => new(backend, leases, options);

    /// <summary>Whether the database has records that a compaction is about to remove. Any thread.</summary>
    public static bool IsCompacting(BatchingBackend backend) =>
        (MetaRecords.Read(backend, MetaRecords.ScheduledCompaction) ?? -1)
        > (MetaRecords.Read(backend, MetaRecords.FinishedCompaction) ?? -1);

    // ---- apply thread ----

    /// <summary>Replaces the database and loads it as <see cref="Open"/> does. Until the new index is built, which can take minutes,
    /// readers and watchers use the old state. Watchers then get the events that they missed.</summary>
    /// <param name="replaceDatabase">Switches the backend to the new database.</param>
    public void Reload(Action replaceDatabase)
    {
        _backend.Owner.Assert();
        var replaced = new ReplacedState(_index, _backend.Pin());
        _replaced = replaced;
        try
        {
            replaceDatabase();
            (KeyIndex index, StoreWriter writer, Compactor compactor) = Load();
            _changes.Clear();
            _writer = writer;
            Volatile.Write(ref _compactor, compactor);
            Volatile.Write(ref _index, index);
            PastCounts = new();
        }
        finally
        {
            _replaced = null;
            replaced.Records.Unpin();
        }
        Watches.Reload(CurrentRevision);
    }

    /// <param name="request">An encoded PutRequest that passed <see cref="RequestValidation.Put"/>.</param>
    public ApplyResult Put(ReadOnlyMemory<byte> request)
    {
        PutRequestFields put = PutRequestFields.Parse(request.Span);
        if (put.Lease != 0 && !_leases.Exists(put.Lease))
            return ApplyResult.Refused(EtcdError.LeaseNotFound);
        _writer.Begin();
        if ((put.IgnoreValue || put.IgnoreLease) && !_writer.TryFind(put.Key, out _))
            return ApplyResult.Refused(EtcdError.KeyNotFound);
        if (!put.PreviousKeyValue && !put.IgnoreValue && !put.IgnoreLease)
        {
            _writer.Put(put.Key, put.Value, put.Lease);
            return Finish(ReadOnlyMemory<byte>.Empty);
        }
        BackendView records = _backend.Pin().ToLenient();
        try
        {
            if ((put.IgnoreValue || put.IgnoreLease) && _writer.TryFind(put.Key, out KeyEntry kept) && records.IsQuarantined(kept.Mod))
                return ApplyResult.Refused(EtcdError.RecordDamaged);
            _response.Clear();
            Operations(records).Put(put, _response, nested: false);
            return FinishWithResponse(records);
        }
        finally
        {
            records.Unpin();
        }
    }

    /// <param name="request">An encoded DeleteRangeRequest that passed <see cref="RequestValidation.DeleteRange"/>.</param>
    public ApplyResult DeleteRange(ReadOnlyMemory<byte> request)
    {
        BackendView records = _backend.Pin().ToLenient();
        try
        {
            _response.Clear();
            _writer.Begin();
            Operations(records).DeleteRange(DeleteRangeRequestFields.Parse(request.Span), _response, nested: false);
            return FinishWithResponse(records);
        }
        finally
        {
            records.Unpin();
        }
    }

    /// <param name="request">An encoded TxnRequest that passed <see cref="RequestValidation.Txn"/>.</param>
    public ApplyResult Txn(ReadOnlyMemory<byte> request)
    {
        BackendView records = _backend.Pin().ToLenient();
        try
        {
            _writer.Begin();
            StoreOperations operations = Operations(records);
            var runner = new TxnRunner(operations.View, _leases, operations);
            EtcdError? rejection = runner.Prepare(request.Span);
            if (rejection is not null)
                return ApplyResult.Refused(rejection);
            _response.Clear();
            runner.Run(request.Span, _response);
            Counts.Transaction(runner.Operations, runner.Ranges);
            Invariant.Holds(!runner.IsRecordMissing, "a key in a transaction has no record");
            return FinishWithResponse(records) with { Branches = runner.Branches };
        }
        finally
        {
            records.Unpin();
        }
    }

    /// <summary>Applies a Range request that was proposed through the raft log.</summary>
    /// <param name="request">An encoded RangeRequest that passed <see cref="RequestValidation.Range"/>.</param>
    public ApplyResult ApplyRange(ReadOnlyMemory<byte> request)
    {
        BackendView records = _backend.Pin().ToLenient();
        try
        {
            Counts.Range();
            RangeRequestFields range = RangeRequestFields.Parse(request.Span);
            using var query = new RangeQuery();
            EtcdError? rejection = query.Find(Operations(records).View, range);
            if (rejection is not null)
                return ApplyResult.Refused(rejection);
            _response.Clear();
            query.WriteBody(records, range.KeysOnly, _response);
            Invariant.Holds(!query.IsRecordMissing, "a key in a range has no record");
            return Respond(records, _writer.CurrentRevision);
        }
        finally
        {
            records.Unpin();
        }
    }

    /// <summary>Hides everything below <paramref name="revision"/> and schedules its removal.</summary>
    /// <param name="revision">Last revision that stays readable.</param>
    /// <param name="removed">Completes when the data is gone from the database ("physical"); null if the request was rejected.</param>
    public ApplyResult Compact(long revision, out CompactionHandle? removed)
    {
        removed = null;
        if (revision <= _compactedRevision)
            return ApplyResult.Refused(EtcdError.Compacted);
        if (revision > _writer.CurrentRevision)
            return ApplyResult.Refused(EtcdError.FutureRevision);
        bool previousIsFinished = MetaRecords.Read(_backend, MetaRecords.ScheduledCompaction) == MetaRecords.Read(_backend, MetaRecords.FinishedCompaction);
        var job = new CompactionJob(_index, revision, _compactedRevision, previousIsFinished);
        FailPoint.Reach("compactBeforeCommitScheduledCompact");
        _backend.Put(Bucket.Meta, MetaRecords.ScheduledCompaction, MetaRecords.Encode(revision));
        FailPoint.Reach("compactAfterCommitScheduledCompact");
        _backend.RequestCommit();
        _compactor.Schedule(job);
        _compactedRevision = revision;
        _isDirty = true;
        removed = job.Handle;
        return ApplyResult.Done(_writer.CurrentRevision);
    }

    /// <summary>Deletes the keys of a revoked lease in one revision. Missing keys are skipped.</summary>
    /// <param name="sortedKeys">In byte-wise order, no duplicates.</param>
    /// <returns>The revision of the deletion, or the current one if no key existed.</returns>
    public long DeleteKeys(IEnumerable<ReadOnlyMemory<byte>> sortedKeys)
    {
        _writer.Begin();
        foreach (ReadOnlyMemory<byte> key in sortedKeys)
            _writer.DeleteRange(new KeyRange(key.Span, default));
        return Finish(ReadOnlyMemory<byte>.Empty).Revision;
    }

    /// <summary>Makes everything applied so far visible to readers and hands events to watchers. Call it at the end of
    /// each batch of entries, before waking those who wait for their results.</summary>
    public void Publish()
    {
        _backend.Owner.Assert();
        if (!_isDirty && _compactor.IndexBacklog == 0)
            return;
        _isDirty = false;
        _compactor.CompactIndex();
        _index.Publish(_writer.CurrentRevision, _compactedRevision);
        if (_compactor.Release())
            CompactionArrived?.Invoke();
        Watches.Publish(_changes, _writer.CurrentRevision);
        _changes.Clear();
    }

    /// <summary>Publishes early if the batch has copied many index pages, as a long replay does. Call it only between entries.</summary>
    public void PublishIfLarge()
    {
        if (_index.CopiedPages > MaxCopiedPages)
            Publish();
    }

    // ---- any thread ----

    /// <summary>Estimates the memory that deleting a range of keys needs until the commit. Each key is copied into a record, and its index
    /// page is copied too.</summary>
    /// <param name="rangeEnd">As in a request; not empty.</param>
    /// <param name="enough">The estimate may stop growing once it exceeds this many bytes.</param>
    public long DeletionBytes(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, long enough)
    {
        var range = new KeyRange(key, rangeEnd);
        IndexSnapshot snapshot = PinIndex();
        try
        {
            long bytes = snapshot.View.CountLive(range.Key, range.End, range.HasEnd) * (DeletedKeyBytes + (2 * ShortKeyBytes));
            if (bytes == 0 || Index.LongestKeyBytes <= ShortKeyBytes)
                return bytes;
            IndexCursor cursor = snapshot.View.Scan(range.Key, range.End, range.HasEnd);
            while (bytes <= enough && cursor.MoveNext())
                bytes += cursor.Entry.Live * Math.Max(cursor.KeyLength + cursor.SuffixLength - (2 * ShortKeyBytes), 0);
            return bytes;
        }
        finally
        {
            snapshot.Unpin();
        }
    }

    /// <summary>Serves a RangeRequest from the published state.</summary>
    /// <param name="rangeRequest">Passed <see cref="RequestValidation.Range"/>.</param>
    /// <param name="reply">The response, which the caller writes out and disposes; null if the request was rejected.</param>
    public EtcdError? Range(ReadOnlySpan<byte> rangeRequest, out RangeReply? reply) =>
        new StoreReader(this).Range(RangeRequestFields.Parse(rangeRequest), out reply);

    /// <summary>Counts the keys in a range at the published revision. It takes as long as looking up two keys.</summary>
    /// <param name="rangeEnd">As in a request; not empty.</param>
    /// <param name="withDeleted">Whether to count deleted keys that an older revision may still have, which takes longer.</param>
    public long CountKeys(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool withDeleted = false)
    {
        var range = new KeyRange(key, rangeEnd);
        IndexSnapshot snapshot = PinIndex();
        try
        {
            return withDeleted ? snapshot.View.CountAll(range.Key, range.End, range.HasEnd) : snapshot.View.CountLive(range.Key, range.End, range.HasEnd);
        }
        finally
        {
            snapshot.Unpin();
        }
    }

    /// <summary>Measures the keys with a prefix at the published revision. It visits each of them, and delays no write.</summary>
    /// <inheritdoc cref="UsageScan.Run"/>
    public UsageResponse Usage(
        UsageRequest request, IReadOnlyList<(byte[] Key, byte[] RangeEnd)>? ranges, CancellationToken cancellationToken)
    {
        IndexSnapshot snapshot = PinIndex();
        try
        {
            return UsageScan.Run(snapshot.View, snapshot.CurrentRevision, request, ranges, cancellationToken);
        }
        finally
        {
            snapshot.Unpin();
        }
    }

    /// <inheritdoc cref="QuarantineCheck"/>
    public bool NeedsQuarantined(RequestKind kind, ReadOnlySpan<byte> request)
    {
        if (_backend.Format.Quarantine is null || kind is not (RequestKind.Put or RequestKind.Txn))
            return false;
        IndexSnapshot index = PinIndex();
        BackendView records = PinRecords();
        try
        {
            var check = new QuarantineCheck(index.View, records);
            return kind == RequestKind.Put ? check.PutNeeds(request) : check.TxnNeeds(request);
        }
        finally
        {
            index.Unpin();
            records.Unpin();
        }
    }

    /// <summary>Sums what a key or a range takes at the published revision. It takes as long as looking up two keys.</summary>
    /// <param name="rangeEnd">As in a request.</param>
    public KeySizes SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd)
    {
        var range = new KeyRange(key, rangeEnd);
        IndexSnapshot snapshot = PinIndex();
        try
        {
            return !range.IsSingle ? snapshot.View.SizesOf(range.Key, range.End, range.HasEnd)
                : snapshot.View.TryFind(key, out KeyEntry entry) ? snapshot.View.SizesOf(entry, key.Length)
                : default;
        }
        finally
        {
            snapshot.Unpin();
        }
    }

    /// <summary>Opens a stream that serves a RangeRequest in chunks, all at the same revision.</summary>
    /// <param name="rangeRequest">Passed <see cref="RequestValidation.RangeStream"/>.</param>
    /// <param name="maxRequestBytes"><c>--max-request-bytes</c>; chunks aim at a size of about that.</param>
    public RangeStream OpenRangeStream(ReadOnlyMemory<byte> rangeRequest, int maxRequestBytes) => new(this, rangeRequest, maxRequestBytes);

    /// <summary>Serves a TxnRequest without writes from one consistent view.</summary>
    /// <param name="txnRequest">Passed <see cref="RequestValidation.Txn"/> and has no put or delete.</param>
    public ApplyResult ReadOnlyTxn(ReadOnlySpan<byte> txnRequest) => new StoreReader(this).Txn(txnRequest);

    /// <summary>Implements Maintenance.HashKV (docs/formats/disk.md#hashkv, #compaction-hash).</summary>
    /// <param name="revision">0 for the current one.</param>
    /// <param name="hash">The hash and the revisions that it covers; default if the request was rejected.</param>
    public EtcdError? HashKv(long revision, out KeyValueHash hash, CancellationToken cancellationToken = default)
    {
        // Compat: a hash remembered from a compaction takes precedence. It is looked up by the requested revision, even if that is 0.
        foreach (KeyValueHash remembered in CompactionHashes)
        {
            if (remembered.Revision == revision)
            {
                hash = remembered;
                return null;
            }
        }
        return ComputeHash(revision, out hash, cancellationToken);
    }

    /// <summary>Like <see cref="HashKv"/>, but always computes the hash from the records.</summary>
    public EtcdError? ComputeHash(long revision, out KeyValueHash hash, CancellationToken cancellationToken = default) =>
        new StoreReader(this).Hash(revision, out hash, cancellationToken);

    /// <summary>Runs one batch of a scheduled compaction: deletes some records and commits. The caller pauses between batches so that
    /// other commits can run. Only one thread may call it at a time.</summary>
    /// <returns>True if more is left to do.</returns>
    public bool CompactionStep() => Volatile.Read(ref _compactor).Step();

    /// <summary>Closes all watch streams. It does not close the backend, which the store does not own.</summary>
    public void Dispose() => Watches.Dispose();

    internal PastCounts PastCounts { get; private set; } = new();

    internal KeyIndex Index => Volatile.Read(ref _index);

    /// <summary>Pins the database view that matches the current index. During a reload, that is the view of the old database.</summary>
    internal BackendView PinRecords()
    {
        while (true)
        {
            BackendView current = _backend.Pin();
            if (_replaced is not { } replaced || replaced.Index != Index)
                return current;
            current.Unpin();
            if (replaced.Records.TryPin())
                return replaced.Records;
        }
    }

    internal IndexSnapshot PinIndex() => Volatile.Read(ref _index).Pin();

    private StoreOperations Operations(BackendView records) => new(_writer, _index, records, _compactedRevision);

    private ApplyResult FinishWithResponse(BackendView records)
    {
        _isDirty |= _writer.HasChanges;
        return Respond(records, _writer.End());
    }

    /// <summary>Builds the result of a request. If the response would contain a damaged record, the client gets an error instead. The
    /// request's writes still take effect, because the damage is found too late to undo them.</summary>
    private ApplyResult Respond(BackendView records, long revision)
    {
        if (!records.HasReadDamage)
            return _response.Finish(this, revision);
        _response.Clear();
        return ApplyResult.Refused(EtcdError.RecordDamaged);
    }

    private ApplyResult Finish(ReadOnlyMemory<byte> body)
    {
        _isDirty |= _writer.HasChanges;
        return ApplyResult.Done(_writer.End(), body);
    }

    private (KeyIndex Index, StoreWriter Writer, Compactor Compactor) Load()
    {
        long finished = MetaRecords.Read(_backend, MetaRecords.FinishedCompaction) ?? -1;
        long scheduled = MetaRecords.Read(_backend, MetaRecords.ScheduledCompaction) ?? -1;
        var index = new KeyIndex();
        var writer = new StoreWriter(_backend, index, _leases, _changes, Counts);
        var compactor = new Compactor(_backend, index, _options.CompactionBatchLimit, Counts);
        BackendView records = _backend.Pin().ToLenient();
        try
        {
            writer.Restore(new StoreLoader(index, records, _leases).Load(Math.Max(finished, scheduled)));
        }
        finally
        {
            records.Unpin();
        }
        _backend.ReleasePages();
        _compactedRevision = Math.Max(finished, scheduled);
        if (scheduled > finished)
            compactor.Schedule(new CompactionJob(index, scheduled, finished, previousWasFinished: false));
        index.Publish(writer.CurrentRevision, _compactedRevision);
        compactor.Release();
        return (index, writer, compactor);
    }

    private sealed record ReplacedState(KeyIndex Index, BackendView Records);
}
