using Etcd.Bolt;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Tells when a compaction has removed its data.</summary>
public sealed class CompactionHandle
{
    private readonly Lock _lock = new();
    private Action? _callback;

    public bool IsFinished { get; private set; }

    /// <summary>Calls back once, on the compacting thread, or at once if finished already.</summary>
    public void OnFinished(Action callback)
    {
        lock (_lock)
        {
            if (!IsFinished)
            {
                _callback += callback;
                return;
            }
        }
        callback();
    }

    internal void Finish()
    {
        Action? callback;
        lock (_lock)
        {
            IsFinished = true;
            callback = _callback;
            _callback = null;
        }
        callback?.Invoke();
    }
}

/// <summary>One scheduled compaction, which runs through the database batch by batch.</summary>
/// <param name="index">The store's index; its current state is pinned for a few records at a time.</param>
/// <param name="revision">Data up to this revision is removed.</param>
/// <param name="previous">Compacted revision before it; -1 if none.</param>
/// <param name="previousWasFinished">Only then the hash is one that other members would compute.</param>
internal sealed class CompactionJob(KeyIndex index, long revision, long previous, bool previousWasFinished) : IRecordJudge
{
    private static int RecordsPerPin => Limit.Of(256, least: 1);

    private long _judged;
    private KeyValueHasher _hasher;
    private Revision _next;
    private bool _hasStarted, _isComparable;
    private IndexSnapshot? _pinned;
    private List<byte[]> _touched = [];

    public CompactionHandle Handle { get; } = new();

    public long Revision => revision;

    /// <summary>Records deleted so far.</summary>
    public long Deleted { get; private set; }

    /// <summary>Null unless the job is finished and its hash can be compared with other members'.</summary>
    public KeyValueHash? Hash { get; private set; }

    /// <summary>Runs one batch.</summary>
    /// <param name="touchedKeys">Keys that have lost all their old records, in no order, to be compacted in the index as well.</param>
    /// <returns>True if the job is finished.</returns>
    public bool RunBatch(BatchingBackend backend, int generation, int limit, out List<byte[]> touchedKeys)
    {
        _pinned = index.Pin();
        KeyValueHasher before = _hasher;
        try
        {
            if (!_hasStarted)
            {
                bool keepsAny = KeepRule.KeepsAny(_pinned.View, revision, forHash: false);
                _hasher = before = new KeyValueHasher(previous, revision, keepsAny);
                // If only deletions are kept, a member that has not compacted yet hashes other records under the same two revisions.
                bool keepsOnlyDeletions = keepsAny && !KeepRule.KeepsAny(_pinned.View, revision, forHash: true);
                _isComparable = previousWasFinished && (previous < 0 || !keepsOnlyDeletions);
                _hasStarted = true;
            }
            _touched = [];
            touchedKeys = _touched;
            var sweep = new RecordSweep(_next, revision, limit, Bucket.Meta, MetaRecords.FinishedCompaction, MetaRecords.Encode(revision));
            FailPoint.Reach("compactBeforeCommitBatch");
            bool swept = backend.Sweep(sweep, this, generation);
            FailPoint.Reach("compactAfterCommitBatch");
            if (!swept)
            {
                _hasher = before; // Nothing was deleted: the batch will be run again.
                touchedKeys = [];
                return false;
            }
            _next = sweep.Next;
            Deleted += sweep.Deleted;
            if (sweep.IsDone && _isComparable)
                Hash = _hasher.Result;
            return sweep.IsDone;
        }
        finally
        {
            _pinned.Unpin();
        }
    }

    bool IRecordJudge.Keep(Revision record, bool tombstone, BoltCursor stored, ReadOnlySpan<byte> value)
    {
        if (++_judged % RecordsPerPin == 0)
        {
            _pinned!.Unpin();
            _pinned = index.Pin();
        }
        ReadOnlySpan<byte> userKey = KeyValueFields.Parse(value).Key;
        bool kept = KeepRule.Keeps(_pinned!.View, userKey, record, revision, out bool trimsEntry);
        if (_hasher.Counts(record, tombstone, kept))
            _hasher.Add(stored.Key, value, stored);
        if (trimsEntry)
            _touched.Add(userKey.ToArray());
        return kept;
    }
}
