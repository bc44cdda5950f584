using Etcd.Foundation.Memory;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store;
using Etcd.Store.V2;

namespace Etcd.Server;

/// <summary>Whether the member has memory for more data (docs/reference/limits.md#memory). Thread-safe.</summary>
internal sealed class DataMemory
{
    /// <summary>Such writes are how large values leave the history of the v2 store, so that history must not keep them out.</summary>
    private const int SmallV2WriteBytes = 4 << 10;

    /// <summary>While a member installs a snapshot, it holds the v2 document and the new tree beside the old tree.</summary>
    private const int DocumentCopies = 2;

    /// <summary>Of the heap: what the state may take with the v2 history, and together with those copies.</summary>
    private const double WithHistory = 0.5, WithDocuments = 0.75;

    private readonly StoreRooms _rooms;
    private readonly V2Store _v2;
    private readonly MemoryAccountant _memory;

    public DataMemory(StoreRooms rooms, MemoryAccountant memory)
    {
        (_rooms, _v2, _memory) = (rooms, rooms.V2, memory);
        memory.Follow(MemoryUse.State, () => Bytes);
        memory.Follow(MemoryUse.Log, _v2.CountHistoryBytes);
        memory.Follow(MemoryUse.Backlog, () => _v2.UnreadBytes);
    }

    public bool IsFull => !_memory.Fits(MemoryUse.State, Bytes);

    // Without the history of the v2 store, which grows by deleting. With the end of the largest lease, which nobody can reject.
    public long Bytes => _rooms.Bytes + _rooms.Mvcc.CopyBytesFor(_rooms.Leases.MostKeys);

    /// <returns>Null if there is room for it.</returns>
    public EtcdError? RefusalOf(Request v2Request)
    {
        if (v2Request.Method is not ("PUT" or "POST"))
            return null;
        V2Size added = v2Request.Refresh ? _v2.SizeOfRefresh(v2Request.Path) : V2Sizes.OfWrite(v2Request.Path, v2Request.Val);
        bool isSmall = added.DocumentBytes <= SmallV2WriteBytes;
        if (isSmall && v2Request.Refresh)
            return null; // Locks and leaders stay, also on a full member.
        long document = added.DocumentBytes + (isSmall ? _v2.TreeDocumentBytes : _v2.DocumentBytes);
        if (document > V2Sizes.MaxDocumentBytes)
            return EtcdError.V2StoreFull;
        long bytes = Bytes + added.MemoryBytes + (isSmall ? 0 : _v2.CountHistoryBytes());
        bool canBeSent = _v2.MemberCount <= 1 || bytes + (DocumentCopies * document) <= _memory.HeapBytes * WithDocuments;
        if (!IsFull && bytes <= _memory.HeapBytes * WithHistory && canBeSent)
            return null;
        _memory.CountRejection(MemoryUse.State);
        return EtcdError.V2MemoryFull;
    }
}
