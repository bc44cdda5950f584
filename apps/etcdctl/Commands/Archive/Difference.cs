using System.Runtime.CompilerServices;
using Etcd.Client;
using Etcd.Protocol.Kv;
using Google.Protobuf;

namespace Etcdctl.Commands.Archive;

/// <summary>A key that is not as it was.</summary>
/// <param name="Past">Null if it did not exist.</param>
/// <param name="Present">Null if it does not exist in the cluster.</param>
internal sealed record KeyDifference(ByteString Key, KeyValue? Past, KeyValue? Present)
{
    /// <summary>Of its last change in the cluster; 0 if it does not exist there.</summary>
    public long SeenRevision => Present?.ModRevision ?? 0;

    /// <summary>A later write has replaced the change that is to be undone.</summary>
    public bool IsOverwritten { get; init; }

    public static bool AreEqual(KeyValue? past, KeyValue? present) => past?.Value == present?.Value && past?.Lease == present?.Lease;
}

/// <summary>Compares a range of the past with the cluster, holding one page of each at a time.</summary>
internal sealed class Difference(RangePages cluster, KeyRange range)
{
    /// <summary>Keys of both sides so far. Any thread.</summary>
    public long Compared { get; private set; }

    /// <summary>The keys that the revision which is undone has changed, so far.</summary>
    public long Undone { get; private set; }

    /// <param name="past">All keys of the range, as puts.</param>
    public async IAsyncEnumerable<KeyDifference> FindAsync(
        IAsyncEnumerable<IReadOnlyList<Event>> past, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ByteString from = range.Key;
        // Each page bounds the reads that go with it: Go's etcd counts all keys of a range for every read.
        await foreach (IReadOnlyList<Event> page in past.Append([]))
        {
            ByteString end = page.Count > 0 ? RangePages.After(page[^1].Kv.Key) : range.End;
            await foreach ((Event? before, KeyValue? present) in PairAsync(page, from, end, cancellationToken))
            {
                if (!KeyDifference.AreEqual(before?.Kv, present))
                    yield return new KeyDifference((present ?? before!.Kv).Key, before?.Kv, present);
            }
            from = end;
        }
    }

    /// <summary>Finds the keys of one revision's changes that are not as they were before it.</summary>
    public async IAsyncEnumerable<KeyDifference> FindToUndoAsync(
        IAsyncEnumerable<IReadOnlyList<Event>> changes, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (IReadOnlyList<Event> page in changes)
        {
            Undone += page.Count;
            await foreach ((Event? change, KeyValue? present) in
                PairAsync(page, page[0].Kv.Key, RangePages.After(page[^1].Kv.Key), cancellationToken))
            {
                KeyValue? left = change?.Type == Event.Types.EventType.Put ? change.Kv : null;
                if (change is not null && !KeyDifference.AreEqual(change.PrevKv, left) && !KeyDifference.AreEqual(change.PrevKv, present))
                {
                    // A later write counts also if it has put the same value.
                    bool isOverwritten = left?.ModRevision != present?.ModRevision;
                    yield return new KeyDifference(change.Kv.Key, change.PrevKv, present) { IsOverwritten = isOverwritten };
                }
            }
        }
    }

    /// <summary>Each key that the page or the cluster has, in order.</summary>
    private async IAsyncEnumerable<(Event? Past, KeyValue? Present)> PairAsync(
        IReadOnlyList<Event> page, ByteString from, ByteString end, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        int next = 0;
        await foreach (KeyValue present in cluster.ReadAsync(from, end, cancellationToken).SelectMany(static pairs => pairs))
        {
            for (; next < page.Count && page[next].Kv.Key.Span.SequenceCompareTo(present.Key.Span) < 0; Compared++)
                yield return (page[next++], null);
            Compared++;
            yield return (next < page.Count && page[next].Kv.Key == present.Key ? page[next++] : null, present);
        }
        for (; next < page.Count; Compared++)
            yield return (page[next++], null);
    }
}
