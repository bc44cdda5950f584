using Etcd.Protocol.Wire;
using Etcd.Store.Backend;

namespace Etcd.Store.Watch;

/// <summary>One event where its parts lie, to be encoded as the <c>events</c> field (11) of a WatchResponse, tag and length included.</summary>
internal readonly ref struct EventParts
{
    private const int EventsField = 11;
    private const int TypeField = 1;
    private const int KeyValueField = 2;
    private const int PreviousField = 3;
    private const int ModRevisionField = 3;
    private const int DeleteType = 1;

    /// <summary>Three tags with their numbers.</summary>
    private const int MaxHeadBytes = 3 * (1 + 10);

    private readonly RecordInParts _record, _previous;
    private readonly long _deletedAt;
    private readonly int _type, _pairBytes, _eventBytes;

    /// <param name="isDelete">Type of the event.</param>
    /// <param name="record">The stored record: of a put the whole pair, of a deletion the key alone.</param>
    /// <param name="modRevision">Main revision; a deletion's record lacks it.</param>
    /// <param name="previous">The pair that was there before; empty if there was none or nobody asked.</param>
    public EventParts(bool isDelete, RecordInParts record, long modRevision, RecordInParts previous)
    {
        _record = record;
        _previous = previous;
        (_type, _deletedAt) = isDelete ? (DeleteType, modRevision) : (0, 0);
        _pairBytes = record.Length + WireWriter.OptionalSize(ModRevisionField, _deletedAt);
        _eventBytes = WireWriter.OptionalSize(TypeField, _type)
            + WireWriter.BytesFieldSize(KeyValueField, _pairBytes)
            + WireWriter.OptionalBytesSize(PreviousField, previous.Length);
    }

    public int Length => WireWriter.BytesFieldSize(EventsField, _eventBytes);

    public byte[] ToArray()
    {
        byte[] encoded = GC.AllocateUninitializedArray<byte>(Length);
        CopyTo(encoded, skippedBytes: 0);
        return encoded;
    }

    /// <summary>Fills <paramref name="target"/> with a part of the encoded event.</summary>
    public void CopyTo(Span<byte> target, int skippedBytes)
    {
        Span<byte> head = stackalloc byte[MaxHeadBytes];
        var writer = new WireWriter(head);
        writer.WriteLength(EventsField, _eventBytes);
        writer.WriteOptional(TypeField, _type);
        writer.WriteLength(KeyValueField, _pairBytes);
        target = Append(target, (ReadOnlySpan<byte>)head[..writer.BytesWritten], ref skippedBytes);
        target = Append(target, _record, ref skippedBytes);
        // Fields ascend in a KeyValue and the key comes first, so the revision can simply be written after it.
        writer = new WireWriter(head);
        writer.WriteOptional(ModRevisionField, _deletedAt);
        if (_previous.Length > 0)
            writer.WriteLength(PreviousField, _previous.Length);
        target = Append(target, (ReadOnlySpan<byte>)head[..writer.BytesWritten], ref skippedBytes);
        Append(target, _previous, ref skippedBytes);
    }

    /// <returns>What is left of the target.</returns>
    private static Span<byte> Append(Span<byte> target, scoped RecordInParts part, scoped ref int skippedBytes)
    {
        int skipped = Math.Min(skippedBytes, part.Length), copied = Math.Min(part.Length - skipped, target.Length);
        skippedBytes -= skipped;
        part.Slice(skipped, copied).CopyTo(target);
        return target[copied..];
    }
}
