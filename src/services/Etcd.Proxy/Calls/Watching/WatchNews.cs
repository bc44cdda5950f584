using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Google.Protobuf;

namespace Etcd.Proxy.Calls.Watching;

/// <summary>One response of a member, as it is sent on to watches with ids of their own.</summary>
/// <param name="Body">Every field of the response but <c>watch_id</c>, encoded.</param>
/// <param name="FirstRevision">Of its oldest event; 0 without events.</param>
/// <param name="LastRevision">Of its newest event; 0 without events.</param>
internal sealed record WatchNews(ReadOnlyMemory<byte> Body, long FirstRevision, long LastRevision)
{
    private const int HeaderField = 1, WatchIdField = 2, CreatedField = 3, CanceledField = 4, EventField = 11;

    /// <summary>Under which id the member sent it: −1 for a refusal, and for progress of a whole stream.</summary>
    public long WatchId { get; private init; }

    public bool IsCreated { get; private init; }

    public bool IsCanceled { get; private init; }

    /// <summary>The store's revision when the member sent it.</summary>
    public long StoreRevision { get; private init; }

    public bool HasEvents => LastRevision > 0;

    /// <summary>A progress notice: there are no events up to the revision in its header.</summary>
    public bool IsProgress => !IsCreated && !IsCanceled && !HasEvents;

    /// <exception cref="WireFormatException">The member's bytes are not a response.</exception>
    public static WatchNews Read(ReadOnlyMemory<byte> message)
    {
        long id = 0, storeRevision = 0, first = 0, last = 0;
        bool isCreated = false, isCanceled = false;
        Range idBytes = default;
        var reader = new WireReader(message.Span);
        for (int start = 0; reader.TryReadTag(out int field, out WireType type); start = reader.Position)
        {
            switch (field)
            {
                case HeaderField: storeRevision = NumberIn(reader.ReadBytes(type), 3); break;
                case WatchIdField: id = (long)reader.ReadVarint(type); idBytes = start..reader.Position; break;
                case CreatedField: isCreated = reader.ReadVarint(type) != 0; break;
                case CanceledField: isCanceled = reader.ReadVarint(type) != 0; break;
                case EventField:
                    last = RevisionOf(reader.ReadBytes(type));
                    first = first == 0 ? last : first;
                    break;
                default: reader.Skip(type); break;
            }
        }
        // Each watch has a stream to itself at the member, so its id is 0, which is not written: mostly there is nothing to cut out.
        ReadOnlyMemory<byte> body = idBytes.Equals(default) ? message : (byte[])[.. message.Span[..idBytes.Start], .. message.Span[idBytes.End..]];
        return new WatchNews(body, first, last) { WatchId = id, IsCreated = isCreated, IsCanceled = isCanceled, StoreRevision = storeRevision };
    }

    public static WatchNews Of(WatchResponse response) => Read(response.ToByteArray());

    /// <summary>The same without the events before a revision.</summary>
    public WatchNews Since(long revision)
    {
        if (!HasEvents || FirstRevision >= revision)
            return this;
        WatchResponse response = ToResponse();
        Protocol.Kv.Event[] kept = [.. response.Events.Where(happened => happened.Kv.ModRevision >= revision)];
        response.Events.Clear();
        response.Events.AddRange(kept);
        return Of(response);
    }

    public WatchResponse ToResponse() => WatchResponse.Parser.ParseFrom(Body.Span);

    private static long RevisionOf(ReadOnlySpan<byte> happened)
    {
        var reader = new WireReader(happened);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == 2)
                return NumberIn(reader.ReadBytes(type), 3); // mod_revision of kv
            reader.Skip(type);
        }
        return 0;
    }

    private static long NumberIn(ReadOnlySpan<byte> message, int wanted)
    {
        var reader = new WireReader(message);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == wanted)
                return (long)reader.ReadVarint(type);
            reader.Skip(type);
        }
        return 0;
    }
}
