using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Memory;
using Etcd.Store.Mvcc;

namespace Etcd.Store.Watch;

/// <summary>The memory for watches, and for the events that wait; those are shared among all streams in equal parts.</summary>
/// <remarks>It cuts streams off itself: they share their events, so only the hub knows whose end frees any.</remarks>
internal sealed class WatchBudget(MvccOptions options)
{
    /// <summary>The responses that Go's etcd queues for a stream before its watchers fall behind.</summary>
    public static int MinPieces => Limit.Of(128, least: 2);

    /// <summary>With less, clients that keep up would be sent to history by every batch of writes.</summary>
    private const long LeastBytes = 32 << 10;

    /// <summary>A watcher with its places in the tables; a range has a node of the tree besides.</summary>
    private const int WatchBytes = 240, RangeBytes = 96;

    private static long MostCopiedAtOnce => Limit.Of(64 << 20, least: 256);

    private long _bytesInRound, _mostKeptBytes;

    /// <summary>Of the events that are encoded for one batch of writes or of history.</summary>
    public long MaxCopiedBytes => Math.Min(AllQueuesBytes / 2, MostCopiedAtOnce);

    /// <summary>Responses without events that may wait in one stream. Any thread.</summary>
    public long MaxAnswers => Math.Max(QueueBytes, LeastBytes) >> 10;

    /// <summary>Responses with events that may wait in one stream. Each takes memory besides its events. Any thread.</summary>
    public long MaxPieces => Math.Max(QueueBytes >> 10, MinPieces);

    /// <summary>Stands in for time: it grows whenever many events have been copied. Any thread.</summary>
    public long Round { get; private set; }

    /// <summary>What one stream's queue may hold. Any thread.</summary>
    public long QueueBytes { get; private set; }

    private long AllQueuesBytes => options.Memory.LimitOf(MemoryUse.Backlog) / 4;

    /// <summary>Under the hub's lock.</summary>
    public void ShareAmong(int streams) => QueueBytes = Math.Min(options.WatchQueueBytes, Math.Max(LeastBytes, AllQueuesBytes / Math.Max(streams, 1)));

    public bool TryAddWatch(byte[] key, byte[]? end, in WatchCreate request)
    {
        long bytes = BytesOf(key, end);
        if (request.IsReserved)
            options.Memory.Charge(MemoryUse.Sessions, bytes);
        else if (!options.Memory.TryChargeSession(request.Account?.StepFor(SessionKind.Bulk, bytes) ?? SessionKind.Bulk, bytes))
            return false;
        request.Account?.Add(bytes);
        return true;
    }

    public void RemoveWatch(Watcher watcher)
    {
        options.Memory.Charge(MemoryUse.Sessions, -BytesOf(watcher.Key, watcher.End));
        watcher.Account?.Add(-BytesOf(watcher.Key, watcher.End));
    }

    /// <summary>At most so much do the events of these streams take. Their sum alone counts shared events many times. Under the hub's
    /// lock.</summary>
    public long MeasureEvents(IReadOnlyCollection<WatchStream> streams)
    {
        long queued = streams.Sum(static stream => stream.Queue.Bytes);
        return _mostKeptBytes = Math.Min(Math.Min(queued, _mostKeptBytes), 2 * AllQueuesBytes);
    }

    /// <summary>After events were queued. Equal parts alone do not bound the sum: a stream always has some kilobytes, and keeps what it got while
    /// there were fewer streams. Under the hub's lock.</summary>
    public void CountCopies(long bytes, IReadOnlyCollection<WatchStream> streams)
    {
        _mostKeptBytes += bytes;
        if ((_bytesInRound += bytes) <= AllQueuesBytes / 4)
            return;
        (_bytesInRound, Round) = (0, Round + 1);
        if (streams.Sum(static stream => stream.Queue.Bytes) / 2 > AllQueuesBytes)
            CutOffSlowest(streams, keptBytes: 2 * AllQueuesBytes);
    }

    private static void CutOffSlowest(IEnumerable<WatchStream> streams, long keptBytes)
    {
        HashSet<byte[]> kept = [];
        foreach (WatchStream stream in streams.OrderByDescending(static stream => stream.Queue.KeptUpIn))
        {
            List<byte[]> copies = stream.Queue.ListCopies();
            copies.RemoveAll(kept.Contains);
            long bytes = copies.Distinct().Sum(static copy => (long)copy.Length);
            if (bytes > Math.Max(keptBytes, 0) && stream.CutOff is { } cutOff)
            {
                stream.Queue.Close();
                cutOff();
                continue;
            }
            kept.UnionWith(copies);
            keptBytes -= bytes;
        }
    }

    private static long BytesOf(byte[] key, byte[]? end) => WatchBytes + key.Length + (end is null ? 0 : RangeBytes + end.Length);
}
