using Etcd.Foundation;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc.Index;
using Google.Protobuf;

namespace Etcd.Store.Mvcc.Changes;

/// <summary>Reads a range at a revision, or what that revision has changed in it, from a store that nobody compacts meanwhile.</summary>
public static class PastScan
{
    /// <returns>Pages in the order of the keys; none is empty.</returns>
    public static IEnumerable<IReadOnlyList<Event>> Read(MvccStore store, PastRequest request)
    {
        for (ByteString? from = request.Key; from is not null;)
        {
            List<Event> page = [];
            from = ChangeScan.Pinned(store, (index, records) => ReadPage(index, records, request, from, page));
            if (page.Count > 0)
                yield return page;
        }
    }

    /// <returns>The key with which the next page begins; null at the end.</returns>
    private static ByteString? ReadPage(IndexSnapshot index, BackendView records, PastRequest request, ByteString from, List<Event> page)
    {
        var range = new KeyRange(from.Span, request.RangeEnd.Span);
        IndexCursor cursor = index.View.Scan(range.Key, range.IsSingle ? [.. range.Key, 0] : range.End, range.IsSingle || range.HasEnd);
        for (long bytes = 0; cursor.MoveNext();)
        {
            if (!index.View.TryResolve(cursor.Entry, request.Revision, out Revision last, out bool isDeleted)
                || (request.OnlyChanged ? last.Main != request.Revision : isDeleted))
            {
                continue;
            }
            ReadOnlySpan<byte> previous = request.OnlyChanged && index.View.TryResolve(cursor.Entry, last.Main - 1, out Revision before)
                ? RecordOf(records, before)
                : [];
            // One transaction has created the key and deleted it again.
            if (isDeleted && previous.IsEmpty)
                continue;
            ReadOnlySpan<byte> record = isDeleted ? previous : RecordOf(records, last);
            if (bytes >= ChangeScan.PageBytes)
                return ByteString.CopyFrom(KeyValueFields.Parse(record).Key);
            Event change = ChangeScan.ToEvent(isDeleted ? [] : record, isDeleted, last.Main, previous, keysOnly: false);
            change.Kv.Key = isDeleted ? change.PrevKv.Key : change.Kv.Key;
            page.Add(change);
            bytes += change.CalculateSize();
        }
        return null;
    }

    private static ReadOnlySpan<byte> RecordOf(BackendView records, Revision revision)
    {
        Invariant.Holds(records.TryGetRecord(revision, out ReadOnlySpan<byte> record), $"revision {revision.Main} has no record");
        return record;
    }
}
