using Etcd.Protocol.Kv;
using Etcd.Protocol.Wire;
using Etcd.Store.Watch;
using Google.Protobuf;

namespace Etcd.Api.Recipes;

/// <summary>An event in the bytes that all its watchers share: parsing it would copy its value for each.</summary>
/// <param name="Pair">An encoded KeyValue.</param>
/// <param name="IsWhole">False if the pair has only its key and its revision, because the event was too large to be queued.</param>
internal readonly record struct KeyEvent(bool IsDelete, ReadOnlyMemory<byte> Pair, bool IsWhole)
{
    public KeyValueFields Fields => KeyValueFields.Parse(Pair.Span);

    /// <param name="encoded">An <c>events</c> field of a WatchResponse, without the previous pair.</param>
    public static KeyEvent Of(ReadOnlyMemory<byte> encoded)
    {
        var reader = new WireReader(encoded.Span);
        reader.TryReadTag(out _, out WireType layout);
        reader = new WireReader(reader.ReadBytes(layout));
        bool isDelete = false;
        while (reader.TryReadTag(out int field, out layout) && field == Event.TypeFieldNumber)
            isDelete = reader.ReadVarint(layout) == (ulong)Event.Types.EventType.Delete;
        return new KeyEvent(isDelete, encoded[^reader.ReadBytes(layout).Length..], IsWhole: true);
    }

    public static KeyEvent NextOf(StoredEvents stored)
    {
        (bool isDelete, byte[] key, long revision) = stored.ReadKey();
        return new KeyEvent(isDelete, new KeyValue { Key = UnsafeByteOperations.UnsafeWrap(key), ModRevision = revision }.ToByteArray(), IsWhole: false);
    }
}
