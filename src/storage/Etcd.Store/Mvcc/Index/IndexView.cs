using System.Diagnostics;
using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc.Index;

/// <summary>Of each long key, the bytes after those that an <see cref="IndexPage"/> keeps inline.</summary>
internal readonly struct LongKeys(byte[]?[] items)
{
    public byte[] Get(int id) => IdTable<byte[]>.Get(items, id);
}

/// <summary>One unchanging state of the key index. Any thread may read it while its <see cref="IndexSnapshot"/> is pinned
/// (the writer: at once).</summary>
internal readonly struct IndexView(byte[][] slabs, LongKeys longKeys, HistoryArena.Slab?[] histories, int root)
{
    /// <summary>Levels that a tree can have: even with 4 children per branch this is more keys than memory holds.</summary>
    public const int MaxDepth = 24;

    public int Root => root;

    public LongKeys LongKeys => longKeys;

    public IndexPage Page(int page) => PageArena.Page(slabs, page);

    public KeyHistory HistoryOf(in KeyEntry entry) => HistoryArena.Get(histories, entry.History);

    /// <summary>Finds a key, deleted ones included.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, out KeyEntry entry)
    {
        IndexPage page = Page(root);
        while (!page.IsLeaf)
            page = Page(page.Child(page.ChildSlot(key, longKeys)));
        int slot = page.LowerBound(key, longKeys, out bool found);
        entry = found ? page.Entry(slot) : default;
        return found;
    }

    /// <summary>The revision of the key that counts at main revision <paramref name="atMain"/>.</summary>
    /// <returns>False if the key did not exist then.</returns>
    public bool TryResolve(in KeyEntry entry, long atMain, out Revision revision) =>
        TryResolve(entry, atMain, out revision, out bool tombstone) && !tombstone;

    /// <summary>The newest revision of the key, deletions included, whose main part is at most <paramref name="atMain"/>.</summary>
    /// <returns>False if there is none that was not compacted away.</returns>
    public bool TryResolve(in KeyEntry entry, long atMain, out Revision revision, out bool tombstone)
    {
        if (entry.ModMain <= atMain)
        {
            revision = entry.Mod;
            tombstone = entry.IsTombstone;
            return true;
        }
        return HistoryOf(entry).TryFind(atMain, out revision, out tombstone);
    }

    /// <summary>How many keys of the half-open range exist in this state, without visiting them.</summary>
    /// <param name="rangeEnd">Exclusive; null: no end.</param>
    public long CountLive(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool hasEnd)
    {
        long below = CountLiveBelow(key);
        long upTo = hasEnd ? CountLiveBelow(rangeEnd) : CountLiveTotal();
        return Math.Max(0, upTo - below);
    }

    /// <summary>All keys that exist in this state.</summary>
    public long CountLiveTotal()
    {
        IndexPage page = Page(root);
        return page.CountLive(page.Count);
    }

    /// <summary>As <see cref="CountLive"/>, with deleted keys. Visits the range's pages, but not their keys.</summary>
    public long CountAll(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool hasEnd) => CountAll(Page(root), key, rangeEnd, hasEnd);

    /// <summary>What a key takes, with its history.</summary>
    public KeySizes SizesOf(in KeyEntry entry, int keyBytes) => entry.OwnSizes(keyBytes) + HistoryOf(entry).SizesBefore(entry.Mod);

    /// <summary>What the keys of the half-open range take, without visiting them.</summary>
    public KeySizes SizesOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool hasEnd) =>
        !hasEnd ? SizesOf(Page(root)) - SizesBelow(key)
        : key.SequenceCompareTo(rangeEnd) < 0 ? SizesBelow(rangeEnd) - SizesBelow(key)
        : default;

    /// <summary>What all keys in and below a page take.</summary>
    public KeySizes SizesOf(IndexPage page) => SizesOf(page, page.Count);

    public IndexCursor Scan(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool hasEnd) => new(this, key, rangeEnd, hasEnd);

    private long CountAll(IndexPage page, ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, bool hasEnd)
    {
        if (page.IsLeaf)
            return Math.Max(0, (hasEnd ? page.LowerBound(rangeEnd, longKeys, out _) : page.Count) - (key.IsEmpty ? 0 : page.LowerBound(key, longKeys, out _)));
        int first = key.IsEmpty ? 0 : page.ChildSlot(key, longKeys), last = hasEnd ? page.ChildSlot(rangeEnd, longKeys) : page.Count - 1;
        long count = 0;
        for (int slot = first; slot <= last; slot++)
            count += CountAll(Page(page.Child(slot)), slot == first ? key : [], rangeEnd, hasEnd && slot == last);
        return count;
    }

    private KeySizes SizesOf(IndexPage page, int slots)
    {
        KeySizes sum = default;
        for (int slot = 0; slot < slots; slot++)
            sum += page.IsLeaf ? SizesOf(page.Entry(slot), page.KeyLength(slot, longKeys)) : page.Branch(slot).Sizes;
        return sum;
    }

    private KeySizes SizesBelow(ReadOnlySpan<byte> key)
    {
        KeySizes sum = default;
        IndexPage page = Page(root);
        while (!page.IsLeaf)
        {
            int slot = page.ChildSlot(key, longKeys);
            sum += SizesOf(page, slot);
            page = Page(page.Child(slot));
        }
        return sum + SizesOf(page, page.LowerBound(key, longKeys, out _));
    }

    private long CountLiveBelow(ReadOnlySpan<byte> key)
    {
        long live = 0;
        IndexPage page = Page(root);
        for (int depth = 0; !page.IsLeaf; depth++)
        {
            Debug.Assert(depth < MaxDepth, "the index is deeper than it can be");
            int slot = page.ChildSlot(key, longKeys);
            live += page.CountLive(slot);
            page = Page(page.Child(slot));
        }
        return live + page.CountLive(page.LowerBound(key, longKeys, out _));
    }
}
