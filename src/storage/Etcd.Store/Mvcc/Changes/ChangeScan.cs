using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;
using Etcd.Store.Watch;
using Google.Protobuf;

namespace Etcd.Store.Mvcc.Changes;

/// <summary>Lists the changes that a store still has, newest first (docs/recover/history.md). Any thread.</summary>
/// <remarks>One pass over the range's index finds the revisions, and only their records are read.</remarks>
public static class ChangeScan
{
    private const int MostKeysPerRevision = 1000;

    /// <summary>A page, and the events of a revision, end with the record that passes this size.</summary>
    internal static int PageBytes => Limit.Of(256 << 10, least: 1024);

    public static ChangePage Find(MvccStore store, ChangeQuery query, CancellationToken cancellationToken) =>
        Pinned(store, (index, records) =>
        {
            List<FoundChange> changes = [];
            long bytes = 0;
            foreach (long revision in FindRevisions(index, query, cancellationToken).Reverse())
            {
                if (changes.Count == query.Limit || bytes >= PageBytes)
                    return new ChangePage(changes, revision, HasMore: true);
                FoundChange? change = Read(index, records, query, revision, cancellationToken);
                Invariant.Holds(change is not null, $"the index lists revision {revision}, which has no record");
                changes.Add(change);
                bytes += change.Bytes;
            }
            return new ChangePage(changes, Math.Min(query.Newest, LastUnlisted(index, query)), HasMore: false);
        });

    /// <returns>Null if that revision has changed no key of the query.</returns>
    public static FoundChange? Read(MvccStore store, ChangeQuery query, long revision) =>
        Pinned(store, (index, records) => Read(index, records, query, revision, CancellationToken.None));

    internal static T Pinned<T>(MvccStore store, Func<IndexSnapshot, BackendView, T> read)
    {
        while (true)
        {
            IndexSnapshot index = store.PinIndex();
            BackendView records = store.PinRecords();
            try
            {
                // A later compaction may have removed records that this index still lists.
                if (store.CompactedRevision == index.CompactedRevision)
                    return read(index, records);
            }
            finally
            {
                index.Unpin();
                records.Unpin();
            }
        }
    }

    private static bool ListsKept(ChangeQuery query) =>
        query.ListsCompacted || query is { ListsKeptVersion: true, RangeEnd.IsEmpty: true, WithPrevious: false };

    private static long LastUnlisted(IndexSnapshot index, ChangeQuery query) =>
        query.RangeEnd.IsEmpty && index.View.TryFind(query.Key.Span, out KeyEntry entry)
            && KeepRule.TryFind(index.View, entry, index.CompactedRevision, out Revision kept)
            ? kept.Main - (ListsKept(query) ? 1 : 0)
            : index.CompactedRevision;

    /// <returns>The newest ones, and one more than the limit.</returns>
    private static SortedSet<long> FindRevisions(IndexSnapshot index, ChangeQuery query, CancellationToken cancellationToken)
    {
        SortedSet<long> found = [];
        (IndexView view, long lowest) = (index.View, query.Oldest);
        var range = new KeyRange(query.Key.Span, query.RangeEnd.Span);
        IndexCursor cursor = view.Scan(range.Key, range.IsSingle ? [.. range.Key, 0] : range.End, range.IsSingle || range.HasEnd);
        while (cursor.MoveNext())
        {
            cancellationToken.ThrowIfCancellationRequested();
            KeyEntry entry = cursor.Entry;
            for (long at = query.Newest; view.TryResolve(entry, at, out Revision next, out _) && next.Main >= lowest; at = next.Main - 1)
            {
                if (next.Main <= index.CompactedRevision
                    && !(ListsKept(query) && KeepRule.TryFind(view, entry, index.CompactedRevision, out Revision kept) && kept == next))
                {
                    break;
                }
                if (found.Add(next.Main) && found.Count > query.Limit + 1)
                    found.Remove(found.Min);
                if (found.Count > query.Limit)
                    lowest = found.Min + 1;
            }
        }
        return found;
    }

    private static FoundChange? Read(
        IndexSnapshot index, BackendView records, ChangeQuery query, long revision, CancellationToken cancellationToken)
    {
        var first = new Revision(revision, 0);
        if (query.RangeEnd.IsEmpty
            && !(index.View.TryFind(query.Key.Span, out KeyEntry entry) && index.View.TryResolve(entry, revision, out first, out _)))
        {
            return null;
        }
        var changes = new RevisionChanges { Revision = revision, Kept = revision <= index.CompactedRevision };
        (uint valueCrc, long? deletedLease, long bytes) = (0, null, 0);
        RecordCursor cursor = records.Scan(first);
        while ((changes.Events.Count == 0 || !query.RangeEnd.IsEmpty) && cursor.MoveNext() && cursor.Revision.Main == revision)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ReadOnlySpan<byte> key = ChangeEncoder.KeyOf(cursor.Value);
            if (key.IsEmpty || !query.Contains(key))
                continue;
            if (changes.Events.Count == MostKeysPerRevision || bytes >= PageBytes)
            {
                changes.MoreKeys++;
                continue;
            }
            bool isFirst = changes.Events.Count == 0;
            ReadOnlySpan<byte> previous = query.WithPrevious || (isFirst && cursor.IsTombstone)
                ? HistoryBatch.Previous(key, cursor.Value, cursor.Revision, index, records, out _)
                : default;
            if (isFirst)
            {
                valueCrc = Crc32C.Compute(KeyValueFields.Parse(cursor.Value).Value);
                deletedLease = previous.IsEmpty ? null : KeyValueFields.Parse(previous).Lease;
            }
            changes.Events.Add(ToEvent(cursor.Value, cursor.IsTombstone, revision, query.WithPrevious ? previous : [], query.KeysOnly));
            bytes += changes.Events[^1].CalculateSize();
        }
        return changes.Events.Count == 0 ? null : new FoundChange(changes, valueCrc, deletedLease);
    }

    /// <param name="previous">Empty for none.</param>
    internal static Event ToEvent(ReadOnlySpan<byte> record, bool isDeletion, long revision, ReadOnlySpan<byte> previous, bool keysOnly)
    {
        var change = new Event
        {
            Type = isDeletion ? Event.Types.EventType.Delete : Event.Types.EventType.Put,
            Kv = ToPair(record, keysOnly),
            PrevKv = previous.IsEmpty ? null : ToPair(previous, keysOnly),
        };
        change.Kv.ModRevision = revision;
        return change;
    }

    private static KeyValue ToPair(ReadOnlySpan<byte> record, bool keysOnly)
    {
        KeyValueFields fields = KeyValueFields.Parse(record);
        return new KeyValue
        {
            Key = ByteString.CopyFrom(fields.Key),
            CreateRevision = fields.CreateRevision,
            ModRevision = fields.ModRevision,
            Version = fields.Version,
            Value = keysOnly ? ByteString.Empty : ByteString.CopyFrom(fields.Value),
            Lease = fields.Lease,
        };
    }
}
