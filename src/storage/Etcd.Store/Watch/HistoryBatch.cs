using System.Runtime.InteropServices;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Etcd.Store.Mvcc.Index;

namespace Etcd.Store.Watch;

/// <summary>Events that some watchers missed, read from the database.</summary>
internal sealed class HistoryBatch
{
    /// <summary>Revisions that are looked at in one batch.</summary>
    public static int MaxRevisions => Limit.Of(1000, least: 1);

    /// <summary>Bytes of events that are collected in one batch, about.</summary>
    private static long MaxBytes => Limit.Of(4 << 20, least: 256);

    /// <summary>A user's batch is so many times smaller, because the watchers of other users wait for it.</summary>
    private const int PartsForUsers = 16;

    private readonly Dictionary<Watcher, List<FoundEvent>> _events = [];
    private readonly long _maxCopiedBytes;
    // An event counts once for each of its watchers.
    private long _listedBytes;
    private long _nextRevision;

    private HistoryBatch(long maxCopiedBytes, long compactedRevision) => (_maxCopiedBytes, CompactedRevision) = (maxCopiedBytes, compactedRevision);

    /// <summary>History below this revision is gone; -1 if all is there.</summary>
    public long CompactedRevision { get; }

    /// <summary>The history cannot be read. A reader must not stop the member, whose vote may be needed.</summary>
    public bool IsDamaged { get; private init; }

    /// <summary>Of its copies of events.</summary>
    public long Bytes { get; private set; }

    /// <summary>Reads from the smallest next revision of the watchers up to <paramref name="target"/>, or less if that is too much.</summary>
    /// <param name="maxCopiedBytes">Further events stay in the database.</param>
    public static HistoryBatch Read(MvccStore store, List<Watcher> watchers, long target, long maxCopiedBytes)
    {
        while (true)
        {
            IndexSnapshot index = store.PinIndex();
            BackendView records = store.PinRecords();
            try
            {
                // A compaction may have removed records that this index still lists.
                if (store.CompactedRevision != index.CompactedRevision)
                    continue;
                // For a watcher, history up to a damaged record is as good as compacted: it cannot be told what happened there.
                long first = Math.Max(index.CompactedRevision, records.Pages.Format.Quarantine?.LastMain + 1 ?? -1);
                var batch = new HistoryBatch(maxCopiedBytes, first);
                batch.Collect(index, records, watchers, target);
                return batch;
            }
            catch (Foundation.CorruptException)
            {
                return new HistoryBatch(maxCopiedBytes, index.CompactedRevision) { IsDamaged = true };
            }
            finally
            {
                index.Unpin();
                records.Unpin();
            }
        }
    }

    /// <summary>Queues what the watcher missed, revision by revision, until its stream is full.</summary>
    /// <returns>The next revision that it needs.</returns>
    public long QueueFor(Watcher watcher)
    {
        if (!_events.TryGetValue(watcher, out var events))
            return Math.Max(watcher.NextRevision, _nextRevision);
        watcher.HadEvent = true;
        watcher.KnownRevision = events[^1].Revision.Main;
        // Our queue can be full of large events, or a batch of writes too large, where Go's etcd would still send each revision alone.
        bool joins = !watcher.WasSynced || events.DistinctBy(static found => found.Revision.Main).Skip(WatchBudget.MinPieces).Any();
        return watcher.Stream.Queue.AddHistory(watcher, CollectionsMarshal.AsSpan(events), joins)
            ?? Math.Max(watcher.NextRevision, _nextRevision);
    }

    /// <summary>The pair that a change replaced; empty if there was none, it is damaged, or a compaction has removed it.</summary>
    /// <param name="previous">Its revision, if there is one.</param>
    public static ReadOnlySpan<byte> Previous(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> change, Revision revision, IndexSnapshot index, BackendView records,
        out Revision previous)
    {
        previous = default;
        // The record may still be there, because a compaction removes its records later.
        if (revision.Main <= index.CompactedRevision)
            return default;
        // The put has created the key, perhaps after its own transaction deleted it.
        if (KeyValueFields.Parse(change).CreateRevision == revision.Main)
            return default;
        if (!index.View.TryFind(key, out KeyEntry entry) || !index.View.TryResolve(entry, revision.Main - 1, out previous))
            return default;
        return !records.IsQuarantined(previous) && records.TryGetRecord(previous, out ReadOnlySpan<byte> record) ? record : default;
    }

    private void Collect(IndexSnapshot index, BackendView records, List<Watcher> watchers, long target)
    {
        var interested = new WatcherSet();
        long from = long.MaxValue;
        foreach (Watcher watcher in watchers)
        {
            if (watcher.NextRevision < CompactedRevision)
                continue; // The client is told so; the rest of its history is not needed.
            from = Math.Min(from, watcher.NextRevision);
            interested.Add(watcher);
        }
        _nextRevision = target + 1;
        if (from > target)
            return;
        List<Watcher> found = [];
        long maxBytes = watchers[0].Stream.Client.User.Length > 0 ? MaxBytes / PartsForUsers : MaxBytes;
        long revisions = 0;
        long last = 0;
        RecordCursor cursor = records.Scan(new Revision(from, 0));
        while (cursor.MoveNext() && cursor.Revision.Main <= target)
        {
            if (cursor.Revision.Main != last && (++revisions > MaxRevisions || _listedBytes > maxBytes))
            {
                _nextRevision = cursor.Revision.Main;
                return;
            }
            last = cursor.Revision.Main;
            found.Clear();
            ReadOnlySpan<byte> key = ChangeEncoder.KeyOf(cursor.Value);
            interested.Find(key, found);
            if (found.Count > 0)
                Add(cursor, key, found, index, records);
        }
    }

    private void Add(in RecordCursor cursor, ReadOnlySpan<byte> key, List<Watcher> found, IndexSnapshot index, BackendView records)
    {
        byte[]? plain = null;
        byte[]? withPrevious = null;
        foreach (Watcher watcher in found)
        {
            if (cursor.Revision.Main < watcher.NextRevision || watcher.Filters(cursor.IsTombstone))
                continue;
            byte[]? encoded = _listedBytes > _maxCopiedBytes ? null
                : watcher.WantsPrevious
                    ? withPrevious ??= Encode(cursor, Previous(key, cursor.Value, cursor.Revision, index, records, out _))
                : plain ??= Encode(cursor, previous: default);
            if (!_events.TryGetValue(watcher, out var events))
                _events[watcher] = events = [];
            new FoundEvent(cursor.Revision, encoded).AddTo(events);
            _listedBytes += FoundEvent.ListedBytes + (encoded?.Length ?? 0);
        }
    }

    private byte[] Encode(in RecordCursor cursor, ReadOnlySpan<byte> previous)
    {
        byte[] encoded = new EventParts(cursor.IsTombstone, cursor.Value, cursor.Revision.Main, previous).ToArray();
        Bytes += encoded.Length;
        return encoded;
    }
}
