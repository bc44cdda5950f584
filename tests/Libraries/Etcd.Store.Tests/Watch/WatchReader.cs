using System.Buffers;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Etcd.Store.Watch;
using Google.Protobuf;

namespace Etcd.Store.Tests.Watch;

/// <summary>Opens a stream and turns its pieces into messages, as a server would write and a client would read them.</summary>
internal sealed class WatchReader : IDisposable
{
    public WatchReader(WatchHub hub, long fragmentBytes = 2 << 20) => Stream = hub.OpenStream(() => Wakes++, fragmentBytes);

    public WatchStream Stream { get; }

    /// <summary>How often the stream said that it can be read.</summary>
    public int Wakes { get; private set; }

    /// <summary>Responses whose events were read from the database.</summary>
    public int StoredPieces { get; private set; }

    public List<WatchResponse> ReadAll()
    {
        List<WatchResponse> responses = [];
        while (Stream.TryRead(out WatchPiece piece))
        {
            StoredPieces += piece.Stored is null ? 0 : 1;
            responses.Add(ToMessage(piece.Stored is null ? piece : Stream.Measure(piece)));
        }
        return responses;
    }

    /// <summary>Events of all waiting responses.</summary>
    public List<Event> ReadEvents() => [.. ReadAll().SelectMany(response => response.Events)];

    public void Dispose() => Stream.Dispose();

    private static WatchResponse ToMessage(WatchPiece piece)
    {
        var response = new WatchResponse
        {
            Header = new ResponseHeader { Revision = piece.HeaderRevision },
            WatchId = piece.WatchId,
            Created = piece.Created,
            Canceled = piece.Canceled,
            CompactRevision = piece.CompactRevision,
            CancelReason = piece.CancelReason ?? "",
            Fragment = piece.Fragment,
        };
        var events = new ArrayBufferWriter<byte>();
        long promisedBytes = piece.EventBytes;
        for (int i = 0; piece.Stored is null && i < piece.EventCount; i++)
            events.Write(piece.Event(i).Span);
        // In parts of many sizes, which end in every kind of place.
        for (int bytes = 1; piece.Stored is { BytesLeft: > 0 } stored; bytes++)
            Assert.InRange(stored.WriteNext(events, bytes), 1, bytes);
        response.MergeFrom(events.WrittenSpan);
        Assert.Equal((promisedBytes, piece.EventCount), (events.WrittenCount, response.Events.Count));
        return response;
    }
}
