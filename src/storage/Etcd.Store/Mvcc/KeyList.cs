using Etcd.Protocol.Wire;

namespace Etcd.Store.Mvcc;

/// <summary>The first pairs of a response to <c>keys_only</c>, encoded in memory.</summary>
/// <remarks>They are copied from the index, which a slow client must not keep pinned. The copy is bounded, and the pairs after it are sent
/// from their records.</remarks>
/// <param name="Pairs">The encoded fields of the RangeResponse.</param>
public readonly record struct KeyList(ReadOnlyMemory<byte> Pairs, int Count, ReadOnlyMemory<byte> LastKey)
{
    /// <summary>The memory that a list may take for each pair. It is enough for the keys of Kubernetes.</summary>
    public const int BytesPerKey = 160;

    /// <summary>Copies pairs until <paramref name="count"/> are copied, the memory is full, or a record is missing.</summary>
    internal static KeyList Copy(ref PairsWithoutValues pairs, int count, long maxBytes)
    {
        byte[] bytes = GC.AllocateUninitializedArray<byte>((int)Math.Clamp((long)count * BytesPerKey, 0, Math.Max(maxBytes, 0)));
        var writer = new WireWriter(bytes);
        ReadOnlyMemory<byte> lastKey = default;
        int copied = 0;
        for (; copied < count && pairs.TryReadNext(needsLease: true, out KeyValueFields pair); copied++)
        {
            int size = pair.EncodedSize;
            if (writer.BytesWritten + WireWriter.BytesFieldSize(RangeQuery.KeyValuesField, size) > bytes.Length)
                break;
            writer.WriteLength(RangeQuery.KeyValuesField, size);
            int keyEnd = writer.BytesWritten + WireWriter.BytesFieldSize(KeyValueFields.KeyField, pair.Key.Length);
            lastKey = pair.Key.IsEmpty ? default : bytes.AsMemory(keyEnd - pair.Key.Length, pair.Key.Length);
            pair.WriteTo(ref writer);
        }
        return new KeyList(bytes.AsMemory(0, writer.BytesWritten), copied, lastKey);
    }
}
