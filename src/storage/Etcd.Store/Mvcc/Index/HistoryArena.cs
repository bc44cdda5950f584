using System.Numerics;
using Etcd.Foundation;

namespace Etcd.Store.Mvcc.Index;

/// <summary>Memory of all <see cref="KeyHistory"/>s. With an object for each key, writes all over a large store would make every garbage
/// collection look at millions of old objects, while all threads stand still.</summary>
/// <remarks>A history is a block whose length is a power of two; a slab has blocks of one length. An id is the number of the slab and the
/// block's place in it; 0 is the empty history. Writer only, except <see cref="Get(Slab[], int)"/>.</remarks>
internal sealed class HistoryArena
{
    private const int PlaceBits = 12, SlabItems = 1 << PlaceBits;

    /// <summary>A <see cref="KeyEntry"/> has 30 bits for an id. That is enough for a billion older revisions.</summary>
    private const int MaxSlabs = 1 << (30 - PlaceBits);

    private readonly IdTable<Slab> _slabs = new();
    // Numbers of the slabs that have a free block, by the logarithm of its length.
    private readonly LinkedList<int>?[] _withRoom = new LinkedList<int>?[32];

    /// <summary>The table that an <see cref="IndexView"/> captures.</summary>
    public Slab?[] Slabs => _slabs.Items;

    public int Count { get; private set; }

    public long BytesOf(int id) => (long)BlockOf(Slabs, id).Length * PastRevision.Bytes;

    public static KeyHistory Get(Slab?[] slabs, int id) => new(BlockOf(slabs, id));

    public KeyHistory Get(int id) => Get(Slabs, id);

    /// <summary>Adds a revision that is newer than all others.</summary>
    /// <param name="revision">It counts only the bytes of its own record.</param>
    /// <returns>The id of a larger copy if the block was full; the old one stays as it is.</returns>
    public int Append(int id, PastRevision revision)
    {
        Span<PastRevision> block = BlockOf(Slabs, id);
        int count = new KeyHistory(block).Count;
        Invariant.Holds(count == 0 || block[count - 1].Main <= revision.Main, $"revision {revision.Revision} is not the newest of its key");
        if (count >= FullAt(id, block.Length))
        {
            id = Copy(block[..count], block.Length + 1);
            block = BlockOf(Slabs, id);
        }
        block[count] = count == 0 ? revision : revision.Moved(block[count - 1].BytesUpToHere);
        return id;
    }

    /// <returns>The id of a copy without the first revisions.</returns>
    public int Without(int id, int dropped)
    {
        int count = Get(id).Count;
        if (dropped >= count)
            return 0;
        long droppedBytes = Get(id).SizesOfFirst(dropped).HistoryBytes;
        int copy = Copy(BlockOf(Slabs, id)[dropped..count], count - dropped);
        foreach (ref PastRevision kept in BlockOf(Slabs, copy)[..(count - dropped)])
            kept = kept.Moved(-droppedBytes);
        return copy;
    }

    /// <summary>Takes a block back that no view reaches any more.</summary>
    public void Free(int id)
    {
        Slab slab = _slabs.Get(id >> PlaceBits);
        LinkedList<int> withRoom = WithRoom(slab.BlockItems);
        if (slab.FreePlaces.Count == 0)
            withRoom.AddLast(slab.Node);
        slab.FreePlaces.Push((ushort)(id % SlabItems));
        Count--;
        // The last small slab stays: one key that is written again and again would make a new one every time.
        if (!slab.IsEmpty || (withRoom.Count == 1 && slab.BlockItems < SlabItems))
            return;
        withRoom.Remove(slab.Node);
        _slabs.Free(id >> PlaceBits);
    }

    /// <summary>A large block is replaced somewhere in its last quarter, by its id. Keys that are written in step would otherwise all
    /// double in one batch, with the old blocks still in memory.</summary>
    private static int FullAt(int id, int blockItems) =>
        blockItems < 64 ? blockItems : blockItems - (int)((uint)id * 2654435761u / (double)uint.MaxValue * (blockItems / 4));

    private static Span<PastRevision> BlockOf(Slab?[] slabs, int id)
    {
        if (id == 0)
            return [];
        Slab slab = IdTable<Slab>.Get(slabs, id >> PlaceBits);
        return slab.Items.AsSpan(id % SlabItems, slab.BlockItems);
    }

    private int Copy(ReadOnlySpan<PastRevision> revisions, int leastItems)
    {
        int id = Allocate((int)BitOperations.RoundUpToPowerOf2((uint)leastItems));
        Span<PastRevision> block = BlockOf(Slabs, id);
        revisions.CopyTo(block);
        block[revisions.Length..].Fill(PastRevision.Unused);
        return id;
    }

    private int Allocate(int blockItems)
    {
        LinkedList<int> withRoom = WithRoom(blockItems);
        if (withRoom.Count == 0)
        {
            var added = new Slab(blockItems);
            added.Node.Value = _slabs.Add(added);
            Invariant.Holds(added.Node.Value < MaxSlabs, "the store has too many revisions that are not compacted");
            withRoom.AddLast(added.Node);
        }
        Slab slab = _slabs.Get(withRoom.First!.Value);
        if (slab.FreePlaces.Count == 1)
            withRoom.RemoveFirst();
        Count++;
        return (slab.Node.Value << PlaceBits) | slab.FreePlaces.Pop();
    }

    private LinkedList<int> WithRoom(int blockItems) => _withRoom[BitOperations.Log2((uint)blockItems)] ??= [];

    internal sealed class Slab
    {
        public Slab(int blockItems)
        {
            BlockItems = blockItems;
            // On the pinned heap, away from values that die soon. Larger ones are on the large object heap, which can be compacted.
            Items = GC.AllocateUninitializedArray<PastRevision>(Math.Max(blockItems, SlabItems), pinned: blockItems <= SlabItems);
            FreePlaces = new Stack<ushort>(Items.Length / blockItems);
            for (int place = Items.Length - blockItems; place >= 0; place -= blockItems)
                FreePlaces.Push((ushort)place);
        }

        public int BlockItems { get; }

        public PastRevision[] Items { get; }

        public Stack<ushort> FreePlaces { get; }

        /// <summary>Has the slab's number.</summary>
        public LinkedListNode<int> Node { get; } = new(0);

        public bool IsEmpty => FreePlaces.Count * BlockItems == Items.Length;
    }
}
