using System.Runtime.CompilerServices;
using Etcd.Store.Backend;

namespace Etcd.Store.Watch;

/// <summary>One WatchResponse without its header: the sender writes field 1 (cluster, member, revision, term), then these
/// fields, then the events as they are.</summary>
public readonly struct WatchPiece
{
    /// <summary>The id in the response to a progress request.</summary>
    public const long AllWatches = -1;

    private readonly int _firstEvent;

    internal WatchPiece(QueuedPiece queued, int firstEvent, int eventCount)
    {
        Queued = queued;
        _firstEvent = firstEvent;
        EventCount = eventCount;
        WatchId = queued.Watcher!.Id;
    }

    internal WatchPiece(StoredEvents stored, int eventCount) => (Stored, EventCount) = (stored, eventCount);

    /// <summary>For the header; 0 in a cancellation by compaction.</summary>
    public long HeaderRevision { get; init; }

    /// <summary>-1 in an answer to a progress request and in a refusal.</summary>
    public long WatchId { get; init; }

    public bool Created { get; init; }

    public bool Canceled { get; init; }

    /// <summary>The response to <see cref="WatchStream.Cancel"/>. After a compaction's cancellation, the watch still has its id.</summary>
    public bool IsLast { get; init; }

    public long CompactRevision { get; init; }

    public string? CancelReason { get; init; }

    /// <summary>More of the same response follows in the next piece.</summary>
    public bool Fragment { get; init; }

    public int EventCount { get; }

    /// <summary>Has the events instead of <see cref="Event"/>, if they were too large to be queued. Valid until the next piece is taken.</summary>
    public StoredEvents? Stored { get; }

    /// <summary>Bytes of all events, before any is written.</summary>
    public long EventBytes
    {
        get
        {
            if (Stored is not null)
                return Stored.BytesLeft;
            long bytes = 0;
            for (int i = 0; i < EventCount; i++)
                bytes += Event(i).Length;
            return bytes;
        }
    }

    /// <summary>An encoded <c>events</c> field (11), tag and length included, shared with other watchers.</summary>
    public ReadOnlyMemory<byte> Event(int index) => Queued!.Event(_firstEvent + index);

    internal QueuedPiece? Queued { get; }
}

/// <summary>A response in a stream's queue.</summary>
internal sealed class QueuedPiece
{
    /// <summary>What a piece without copies counts, so that a queue has few of them.</summary>
    private const int StoredBytes = 1024;

    private byte[]? _first;
    private List<byte[]>? _more;
    // Boxed, because it would double the size of each piece with events.
    private StrongBox<WatchPiece>? _control;

    /// <summary>Null in a control piece.</summary>
    public Watcher? Watcher { get; private init; }

    /// <summary>A response without events, complete.</summary>
    public WatchPiece Control => _control!.Value;

    /// <summary>Of the first event.</summary>
    public Revision First { get; private set; }

    /// <summary>Its events have stayed in the database.</summary>
    public bool IsStored => EventCount > 0 && _first is null;

    /// <summary>Revision of the last event.</summary>
    public long Revision { get; private set; }

    public int EventCount { get; private set; }

    public long Bytes { get; private set; }

    public static QueuedPiece Of(in WatchPiece control) => new() { _control = new(control) };

    public static QueuedPiece For(Watcher watcher) => new() { Watcher = watcher };

    public static QueuedPiece Stored(Watcher watcher, ReadOnlySpan<FoundEvent> events) => new()
    {
        Watcher = watcher,
        First = events[0].Revision,
        Revision = events[0].Revision.Main,
        EventCount = events.Length - 1 + events[^1].Count,
        Bytes = StoredBytes,
    };

    public void Add(byte[] encoded, Revision revision)
    {
        if (EventCount == 0)
            (_first, First) = (encoded, revision);
        else
            (_more ??= []).Add(encoded);
        EventCount++;
        Bytes += encoded.Length;
        Revision = revision.Main;
    }

    public byte[] Event(int index) => index == 0 ? _first! : _more![index - 1];
}
