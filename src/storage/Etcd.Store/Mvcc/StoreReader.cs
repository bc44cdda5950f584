using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Mvcc;

/// <summary>Reads what is published, on the caller's thread.</summary>
/// <remarks>Index and records are pinned one after the other, so a compaction may have removed a record by the time it is looked up.
/// Then the read is repeated on the newer state, where the answer is either another record or "compacted".</remarks>
internal readonly struct StoreReader(MvccStore store)
{
    private const int MaxAttempts = 100;

    public EtcdError? Range(in RangeRequestFields request, out RangeReply? reply)
    {
        store.Counts.Range();
        EtcdError? refusal = Locate(request, counts: true, out LocatedRange found);
        reply = refusal is null ? new RangeReply(store, found.Records, found.Revision, found.Count, found.More) : null;
        return refusal;
    }

    /// <summary>Finds the records that answer a request; the caller disposes them.</summary>
    /// <param name="counts">Whether <see cref="LocatedRange.Count"/> is wanted.</param>
    public EtcdError? Locate(in RangeRequestFields request, bool counts, out LocatedRange located)
    {
        located = default;
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            using var query = new RangeQuery(store.PastCounts) { MaxKeyListBytes = store.MaxKeyListBytes };
            EtcdError? refusal = Find(query, request, counts, out BackendView records, out long revision);
            // From here on it unpins the records.
            var found = new RangeRecords(records, request.KeysOnly ? query.Keys : null, RangeQuery.KeyValuesField);
            try
            {
                if (refusal is not null)
                    return refusal;
                if (query.IsRecordMissing || !found.TryLocate(query.Found))
                    continue;
                located = new LocatedRange(found, revision, query.Count, query.More);
                return null;
            }
            finally
            {
                if (located.Records is null)
                    found.Dispose();
            }
        }
        throw GaveUp();
    }

    public ApplyResult Txn(ReadOnlySpan<byte> request)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            IndexSnapshot snapshot = store.PinIndex();
            BackendView records = store.PinRecords();
            var response = new ResponseBuffer(store.MaxKeyListBytes);
            try
            {
                var runner = new TxnRunner(ViewOf(snapshot, records), leases: null, operations: null);
                EtcdError? refusal = runner.Prepare(request);
                if (refusal is not null && !runner.IsRecordMissing)
                    return ApplyResult.Refused(refusal);
                if (runner.IsRecordMissing)
                    continue;
                runner.Run(request, response);
                if (runner.IsRecordMissing)
                    continue;
                store.Counts.Transaction(runner.Operations, runner.Ranges);
                return response.Finish(store, snapshot.CurrentRevision) with { Branches = runner.Branches };
            }
            finally
            {
                response.Clear();
                snapshot.Unpin();
                records.Unpin();
            }
        }
        throw GaveUp();
    }

    public EtcdError? Hash(long revision, out KeyValueHash hash, CancellationToken cancellationToken)
    {
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            IndexSnapshot snapshot = store.PinIndex();
            BackendView records = store.PinRecords();
            try
            {
                hash = default;
                long compacted = snapshot.CompactedRevision;
                if (revision > 0 && revision < compacted)
                    return EtcdError.Compacted;
                if (revision > snapshot.CurrentRevision)
                    return EtcdError.FutureRevision;
                // A snapshot of the database that began after the index was pinned has everything up to its revision. If a
                // compaction came in between, records that the hash needs may be gone.
                if (store.CompactedRevision == compacted)
                {
                    hash = Hash(ViewOf(snapshot, records), revision == 0 ? snapshot.CurrentRevision : revision, cancellationToken);
                    return null;
                }
            }
            finally
            {
                snapshot.Unpin();
                records.Unpin();
            }
        }
        throw GaveUp();
    }

    private static ReadView ViewOf(IndexSnapshot snapshot, BackendView records) =>
        new(snapshot.View, records, snapshot.CurrentRevision, snapshot.CompactedRevision);

    /// <summary>Hashes what a view shows.</summary>
    /// <param name="view">Whole: no compaction has removed records since its index was taken.</param>
    /// <param name="revision">Up to here.</param>
    public static KeyValueHash Hash(in ReadView view, long revision, CancellationToken cancellationToken = default)
    {
        bool keepsAny = KeepRule.KeepsAny(view.Index, revision, forHash: true);
        var hasher = new KeyValueHasher(view.CompactedRevision, revision, keepsAny);
        Span<byte> key = stackalloc byte[RevisionKey.TombstoneBytes];
        RecordCursor cursor = view.Records.Scan(default);
        while (cursor.MoveNext() && cursor.Revision.Main <= revision)
        {
            cancellationToken.ThrowIfCancellationRequested();
            // Without a live key, all records count, so those that a running compaction has yet to remove would change the hash.
            if (!keepsAny && cursor.Revision.Main <= view.CompactedRevision
                && !KeepRule.Keeps(view.Index, KeyValueFields.Parse(cursor.Value).Key, cursor.Revision, view.CompactedRevision, out _))
                continue;
            bool kept = hasher.NeedsKeep(cursor.Revision)
                && KeepRule.KeepsForHash(view.Index, KeyValueFields.Parse(cursor.Value).Key, cursor.Revision, revision);
            if (hasher.Counts(cursor.Revision, cursor.IsTombstone, kept))
                hasher.Add(RevisionKey.Write(key, cursor.Revision, cursor.IsTombstone), cursor.Value, cursor.Pages);
        }
        return hasher.Result;
    }

    // The index is only pinned while it is looked at; the records stay pinned for the caller to copy and unpin.
    private EtcdError? Find(RangeQuery query, in RangeRequestFields request, bool counts, out BackendView records, out long revision)
    {
        IndexSnapshot snapshot = store.PinIndex();
        records = store.PinRecords();
        try
        {
            revision = snapshot.CurrentRevision;
            return query.Find(ViewOf(snapshot, records), request, counts);
        }
        catch
        {
            records.Unpin(); // Sorting reads records, and one may be damaged.
            throw;
        }
        finally
        {
            snapshot.Unpin();
        }
    }

    private static InvariantException GaveUp() =>
        new($"a record that the index lists was missing in {MaxAttempts} attempts");
}

/// <summary>What answers a RangeRequest; see <see cref="RangeReply"/>.</summary>
internal readonly record struct LocatedRange(RangeRecords Records, long Revision, long Count, bool More);
