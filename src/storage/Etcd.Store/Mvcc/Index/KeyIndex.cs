using System.Runtime.InteropServices;
using Etcd.Foundation;

namespace Etcd.Store.Mvcc.Index;

/// <summary>Every user key that has a revision, in byte-wise order: a B+tree whose pages are copied before they are changed,
/// so that published states stay as they are.</summary>
/// <remarks>
/// Writer only. A batch of changes becomes visible to readers as one <see cref="IndexSnapshot"/>; pages that the batch made itself are changed
/// in place. Every change is a <see cref="Seek"/> followed by at most one of <see cref="Write"/> and <see cref="Remove"/>.
/// </remarks>
internal sealed class KeyIndex
{
    /// <summary>The header of the array with the rest of a long key, and its place in the table.</summary>
    private const int LongKeyOverheadBytes = 40;

    private readonly PageArena _arena = new();
    private readonly IdTable<byte[]> _longKeys = new();
    private readonly HistoryArena _histories = new();
    private readonly PageScratch _scratch = new();
    private readonly List<IndexSnapshot> _unrecycled = [];
    // Where the last Seek went: page and slot per level; in the leaf, the key's slot or where it belongs.
    private readonly int[] _pages = new int[IndexView.MaxDepth];
    private readonly int[] _slots = new int[IndexView.MaxDepth];
    private readonly byte[] _lastInserted = new byte[IndexPage.InlineKeyBytes];
    private int _lastInsertedLength = -1;
    private int _leafLevel;
    private bool _found;
    private bool _wasPublished;
    private long _longKeyBytes;
    private long _historyBytes;
    private (long Main, long Bytes) _lastDeletion;
    // What the history of the key that was sought last has gained or lost since. The next Write adds it to the branches.
    private KeySizes _historyChange;
    private int _root;
    private RetiredItems _retired = new();
    private IndexSnapshot _current;

    public KeyIndex()
    {
        _root = _arena.Allocate();
        _arena.Page(_root).Clear(leaf: true, prefix: default);
        _current = new IndexSnapshot(View, currentRevision: 1, compactedRevision: -1);
        _arena.NextBatch();
    }

    /// <summary>The state with everything that was written, for the writer's own reads.</summary>
    public IndexView View => new(_arena.Slabs, new LongKeys(_longKeys.Items), _histories.Slabs, _root);

    /// <summary>The published state. Any thread; pin it before use.</summary>
    public IndexSnapshot Current => Volatile.Read(ref _current);

    /// <summary>Bytes of index pages, without long keys and histories.</summary>
    public long PageBytes => _arena.Bytes;

    /// <summary>Memory in use at the last publication. Any thread.</summary>
    /// <remarks>Without keys that were deleted at exactly the compacted revision. Only a compaction after a further write removes them, and
    /// a member whose memory is full would refuse that write. Likewise without what only readers still reach: no publication follows their end.</remarks>
    public long UsedBytes { get; private set; }

    /// <summary>The part of <see cref="UsedBytes"/> that pages take. Any thread.</summary>
    public long UsedPageBytes { get; private set; }

    /// <summary>Pages that were copied since the last publication. Both copies are in memory until the next one.</summary>
    public int CopiedPages => _retired.Pages.Count;

    /// <summary>Length of the longest key that was ever written. Any thread.</summary>
    public int LongestKeyBytes { get; private set; }

    /// <summary>What all keys take, with everything that was written.</summary>
    public KeySizes Total { get; private set; }

    public int FreePages => _arena.FreePages;

    public int HistoryCount => _histories.Count;

    /// <summary>Snapshots that keep replaced pages from being reused.</summary>
    public int UnrecycledSnapshots => _unrecycled.Count;

    /// <summary>Pins the current snapshot. Any thread; the caller unpins it soon.</summary>
    public IndexSnapshot Pin()
    {
        while (true)
        {
            IndexSnapshot snapshot = Current;
            if (snapshot.TryPin())
                return snapshot;
        }
    }

    /// <summary>Finds a key, deleted ones included.</summary>
    public bool Seek(ReadOnlySpan<byte> key, out KeyEntry entry)
    {
        var longKeys = new LongKeys(_longKeys.Items);
        int level = 0;
        int id = _root;
        IndexPage page = _arena.Page(id);
        while (!page.IsLeaf)
        {
            Invariant.Holds(level < IndexView.MaxDepth - 1, "the key index is deeper than it can be");
            int slot = page.ChildSlot(key, longKeys);
            (_pages[level], _slots[level]) = (id, slot);
            id = page.Child(slot);
            page = _arena.Page(id);
            level++;
        }
        _leafLevel = level;
        _pages[level] = id;
        _slots[level] = page.LowerBound(key, longKeys, out _found);
        entry = _found ? page.Entry(_slots[level]) : default;
        return _found;
    }

    /// <summary>Stores the entry of the key that was sought last.</summary>
    public void Write(ReadOnlySpan<byte> key, in KeyEntry entry)
    {
        MakePathWritable();
        IndexPage leaf = _arena.Page(_pages[_leafLevel]);
        int slot = _slots[_leafLevel];
        if (_found)
        {
            AddSizes(entry.OwnSizes(key.Length) - leaf.Entry(slot).OwnSizes(key.Length) + _historyChange);
            _historyChange = default;
            leaf.SetEntry(slot, entry);
            return;
        }
        AddSizes(entry.OwnSizes(key.Length));
        LongestKeyBytes = Math.Max(LongestKeyBytes, key.Length);
        ReadOnlySpan<byte> inline = Inline(key);
        int longId = AddLongKey(key);
        ReadOnlySpan<byte> payload = MemoryMarshal.AsBytes(new ReadOnlySpan<KeyEntry>(in entry));
        if (!leaf.TryInsert(slot, inline, longId, payload))
            InsertBySplitting(_leafLevel, slot, inline, longId, payload);
        inline.CopyTo(_lastInserted);
        _lastInsertedLength = inline.Length;
    }

    /// <summary>Forgets the key that was found last, and its history.</summary>
    public void Remove()
    {
        Invariant.Holds(_found, "only a key that was found can be removed");
        MakePathWritable();
        IndexPage leaf = _arena.Page(_pages[_leafLevel]);
        int slot = _slots[_leafLevel];
        KeyEntry entry = leaf.Entry(slot);
        AddSizes(default(KeySizes) - View.SizesOf(entry, leaf.KeyLength(slot, View.LongKeys)));
        SetHistory(ref entry, 0);
        RetireLongKey(leaf.LongId(slot));
        leaf.Remove(slot);
        _found = false;
        Shrink(_leafLevel);
    }

    /// <summary>Moves the entry's newest revision into its history, before a newer one takes its place.</summary>
    public void PushHistory(ref KeyEntry entry)
    {
        _historyChange += PastRevision.SizesOf(revisions: 1, entry.RecordBytes);
        SetHistory(ref entry, _histories.Append(entry.History, new PastRevision(entry.Mod, entry.IsTombstone, entry.RecordBytes)));
    }

    /// <summary>For <see cref="UsedBytes"/>. Pages are taken to be half full.</summary>
    public void NoteDeletion(long main, int keyBytes) =>
        _lastDeletion = (main, (main == _lastDeletion.Main ? _lastDeletion.Bytes : 0) + keyBytes + (2 * (KeyEntry.Bytes + IndexPage.SlotBytes)));

    public KeyHistory HistoryOf(in KeyEntry entry) => _histories.Get(entry.History);

    /// <summary>Drops the first revisions of the entry's history. Readers of published snapshots still see them.</summary>
    public void TrimHistory(ref KeyEntry entry, int dropped)
    {
        _historyChange -= HistoryOf(entry).SizesOfFirst(dropped);
        SetHistory(ref entry, _histories.Without(entry.History, dropped));
    }

    /// <summary>Makes everything written so far the state that readers get, and reuses what none of them can reach.</summary>
    public void Publish(long currentRevision, long compactedRevision)
    {
        IndexSnapshot old = _current;
        // What was replaced since `old` was published is still reachable from it.
        old.Retired.Pages.AddRange(_retired.Pages);
        old.Retired.Histories.AddRange(_retired.Histories);
        old.Retired.LongKeys.AddRange(_retired.LongKeys);
        _retired = new RetiredItems();
        Volatile.Write(ref _current, new IndexSnapshot(View, currentRevision, compactedRevision) { Batch = _arena.Batch });
        _arena.NextBatch();
        _wasPublished = true;
        old.Unpin();
        _unrecycled.Add(old);
        RecycleUnpinned();
        long unusedPages = FreePages;
        foreach (IndexSnapshot pinned in _unrecycled)
            unusedPages += pinned.Retired.Pages.Count;
        UsedPageBytes = PageBytes - (unusedPages * IndexPage.Bytes);
        long bytes = UsedPageBytes + _historyBytes + _longKeyBytes;
        UsedBytes = Math.Max(bytes - (_lastDeletion.Main == compactedRevision ? _lastDeletion.Bytes : 0), 0);
    }

    private void SetHistory(ref KeyEntry entry, int history)
    {
        int old = entry.History;
        entry.History = history;
        _historyBytes += _histories.BytesOf(history) - _histories.BytesOf(old);
        if (old == 0 || old == history)
            return;
        if (_wasPublished)
            _retired.Histories.Add(old);
        else
            _histories.Free(old); // Loading a database is one long batch.
    }

    private void RecycleUnpinned()
    {
        int pinned = 0;
        for (int i = 0; i < _unrecycled.Count; i++)
        {
            IndexSnapshot snapshot = _unrecycled[i];
            if (!snapshot.IsUnpinned)
                _unrecycled[pinned++] = snapshot;
            else if (pinned == 0)
                Recycle(snapshot.Retired);
            else
                HandDown(snapshot.Retired, _unrecycled[pinned - 1]);
        }
        _unrecycled.RemoveRange(pinned, _unrecycled.Count - pinned);
    }

    // A pinned snapshot cannot reach pages that were made after it. So a slow reader costs one copy of the index at most, not a page for each write.
    private void HandDown(RetiredItems retired, IndexSnapshot older)
    {
        foreach (int page in retired.Pages)
        {
            if (_arena.BatchOf(page) > older.Batch)
                _arena.Free(page);
            else
                older.Retired.Pages.Add(page);
        }
        older.Retired.Histories.AddRange(retired.Histories);
        older.Retired.LongKeys.AddRange(retired.LongKeys);
    }

    private void Recycle(RetiredItems retired)
    {
        foreach (int page in retired.Pages)
            _arena.Free(page);
        foreach (int history in retired.Histories)
            _histories.Free(history);
        foreach (int longKey in retired.LongKeys)
            _longKeys.Free(longKey);
    }

    private static ReadOnlySpan<byte> Inline(ReadOnlySpan<byte> key) => key[..Math.Min(key.Length, IndexPage.InlineKeyBytes)];

    private int AddLongKey(ReadOnlySpan<byte> key)
    {
        if (key.Length <= IndexPage.InlineKeyBytes)
            return 0;
        byte[] rest = key[IndexPage.InlineKeyBytes..].ToArray();
        _longKeyBytes += LongKeyOverheadBytes + rest.Length;
        return _longKeys.Add(rest);
    }

    private void RetireLongKey(int longId)
    {
        if (longId == 0)
            return;
        _longKeyBytes -= LongKeyOverheadBytes + _longKeys.Get(longId).Length;
        _retired.LongKeys.Add(longId);
    }

    // A page of this batch was never published, so it can be reused at once.
    private void DropPage(int page)
    {
        if (_arena.IsWritable(page))
            _arena.Free(page);
        else
            _retired.Pages.Add(page);
    }

    private void MakePathWritable()
    {
        for (int level = 0; level <= _leafLevel; level++)
        {
            int page = _pages[level];
            if (_arena.IsWritable(page))
                continue;
            int copy = _arena.Copy(page);
            _retired.Pages.Add(page);
            _pages[level] = copy;
            if (level == 0)
                _root = copy;
            else
                _arena.Page(_pages[level - 1]).SetChild(_slots[level - 1], copy);
        }
    }

    private void AddSizes(in KeySizes change)
    {
        Total += change;
        for (int level = 0; level < _leafLevel; level++)
        {
            IndexPage branch = _arena.Page(_pages[level]);
            BranchEntry old = branch.Branch(_slots[level]);
            branch.SetBranch(_slots[level], new BranchEntry(old.Child, old.Sizes + change));
        }
    }

    private void InsertBySplitting(int level, int slot, ReadOnlySpan<byte> inlineKey, int longId, ReadOnlySpan<byte> payload)
    {
        IndexPage left = _arena.Page(_pages[level]);
        bool leaf = left.IsLeaf;
        bool ascending = leaf && slot == left.Count && IsLastInserted(left, slot - 1);
        if (ascending && longId == 0 && left.IsPacked && inlineKey.StartsWith(left.Prefix))
        {
            BeginNextLeaf(left, inlineKey, payload);
            return;
        }
        _scratch.Clear(leaf);
        _scratch.AddAll(left);
        _scratch.Insert(slot, inlineKey, longId, payload);
        if (_scratch.PageBytes(0, _scratch.Count) <= IndexPage.Bytes)
        {
            _scratch.Build(left, 0, _scratch.Count); // Garbage or a prefix that is too long was in the way.
            return;
        }
        int cut = ChooseCut(slot, ascending);
        int rightPage = _arena.Allocate();
        IndexPage right = _arena.Page(rightPage);
        _scratch.Build(left, 0, cut);
        _scratch.Build(right, cut, _scratch.Count);
        (byte[] separator, int separatorId) = leaf ? ShortestSeparator(cut) : (_scratch.InlineKey(cut).ToArray(), _scratch.LongId(cut));
        InsertChild(level, separator, separatorId, rightPage);
    }

    // The full page stays as it is. The next one takes over its prefix: a longer one would have to be cut, key after key.
    private void BeginNextLeaf(IndexPage full, ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload)
    {
        int nextPage = _arena.Allocate();
        IndexPage next = _arena.Page(nextPage);
        ReadOnlySpan<byte> suffix = key[full.PrefixLength..];
        next.Clear(leaf: true, full.Prefix);
        next.Append(0, suffix, longId: 0, payload);
        int sharedBytes = full.PrefixLength + suffix.CommonPrefixLength(full.Suffix(full.Count - 1));
        InsertChild(_leafLevel, key[..(sharedBytes + 1)], separatorId: 0, nextPage);
    }

    private int ChooseCut(int inserted, bool ascending)
    {
        // Ascending keys never come back to the left page: leave it full.
        int cut = ascending ? _scratch.Count - 1 : _scratch.MiddleByBytes();
        if (_scratch.PageBytes(0, cut) <= IndexPage.Bytes && _scratch.PageBytes(cut, _scratch.Count) <= IndexPage.Bytes)
            return cut;
        // The new key shares less with the others than they share among themselves, so it is the first or the last.
        cut = inserted == 0 ? 1 : inserted;
        Invariant.Holds(
            _scratch.PageBytes(0, cut) <= IndexPage.Bytes && _scratch.PageBytes(cut, _scratch.Count) <= IndexPage.Bytes,
            $"cannot split an index page of {_scratch.Count} keys at {cut}");
        return cut;
    }

    private bool IsLastInserted(IndexPage page, int slot)
    {
        if (slot < 0 || _lastInsertedLength != page.PrefixLength + page.Suffix(slot).Length)
            return false;
        ReadOnlySpan<byte> last = _lastInserted.AsSpan(0, _lastInsertedLength);
        return last.StartsWith(page.Prefix) && last[page.PrefixLength..].SequenceEqual(page.Suffix(slot));
    }

    // The shortest key that is above everything left of the cut and not above anything right of it.
    private (byte[] Inline, int LongId) ShortestSeparator(int cut)
    {
        ReadOnlySpan<byte> last = WholeKey(cut - 1);
        ReadOnlySpan<byte> first = WholeKey(cut);
        ReadOnlySpan<byte> separator = first[..(last.CommonPrefixLength(first) + 1)];
        return (Inline(separator).ToArray(), AddLongKey(separator));
    }

    private ReadOnlySpan<byte> WholeKey(int index) => _scratch.LongId(index) == 0
        ? _scratch.InlineKey(index)
        : (byte[])[.. _scratch.InlineKey(index), .. _longKeys.Get(_scratch.LongId(index))];

    // Tells the parent that the page at this level was split.
    private void InsertChild(int level, ReadOnlySpan<byte> separator, int separatorId, int rightPage)
    {
        BranchEntry left = BranchTo(_pages[level]), right = BranchTo(rightPage);
        if (level == 0)
        {
            _root = _arena.Allocate();
            IndexPage root = _arena.Page(_root);
            root.Clear(leaf: false, prefix: default);
            root.Append(0, default, 0, PayloadOf(in left));
            root.Append(1, separator, separatorId, PayloadOf(in right));
            return;
        }
        IndexPage parent = _arena.Page(_pages[level - 1]);
        int slot = _slots[level - 1];
        parent.SetBranch(slot, left);
        if (!parent.TryInsert(slot + 1, separator, separatorId, PayloadOf(in right)))
            InsertBySplitting(level - 1, slot + 1, separator, separatorId, PayloadOf(in right));
    }

    private BranchEntry BranchTo(int page) => new(page, View.SizesOf(_arena.Page(page)));

    private static ReadOnlySpan<byte> PayloadOf(ref readonly BranchEntry branch) =>
        MemoryMarshal.AsBytes(new ReadOnlySpan<BranchEntry>(in branch));

    // After an entry went out of the page at this level.
    private void Shrink(int level)
    {
        for (; level > 0; level--)
        {
            IndexPage page = _arena.Page(_pages[level]);
            if (page.Count == 0)
            {
                DropPage(_pages[level]);
                RemoveChild(level - 1, _slots[level - 1]);
            }
            else if (page.UsedBytes >= IndexPage.Bytes / 4 || !TryMerge(level))
            {
                return;
            }
        }
        IndexPage root = _arena.Page(_root);
        while (!root.IsLeaf && root.Count == 1)
        {
            int child = root.Child(0);
            DropPage(_root);
            _root = child;
            root = _arena.Page(_root);
        }
        if (!root.IsLeaf && root.Count == 0)
            root.Clear(leaf: true, prefix: default);
    }

    private void RemoveChild(int level, int slot)
    {
        IndexPage branch = _arena.Page(_pages[level]);
        RetireLongKey(branch.LongId(slot));
        branch.Remove(slot);
        if (slot == 0 && branch.Count > 0)
        {
            RetireLongKey(branch.LongId(0));
            branch.DropFirstKey();
        }
    }

    // Joins a small page with a neighbour under the same parent, if both fit into one with room to grow.
    private bool TryMerge(int level)
    {
        IndexPage parent = _arena.Page(_pages[level - 1]);
        int slot = _slots[level - 1];
        int leftSlot = slot + 1 < parent.Count ? slot : slot - 1;
        if (leftSlot < 0)
            return false;
        int leftPage = parent.Child(leftSlot);
        int rightPage = parent.Child(leftSlot + 1);
        IndexPage left = _arena.Page(leftPage);
        _scratch.Clear(left.IsLeaf);
        _scratch.AddAll(left);
        int boundary = _scratch.Count;
        _scratch.AddAll(_arena.Page(rightPage));
        int separatorId = parent.LongId(leftSlot + 1);
        if (!left.IsLeaf)
            _scratch.SetKey(boundary, [.. parent.Prefix, .. parent.Suffix(leftSlot + 1)], separatorId);
        if (_scratch.PageBytes(0, _scratch.Count) > IndexPage.Bytes * 3 / 4)
            return false;
        int merged = _pages[level];
        _scratch.Build(_arena.Page(merged), 0, _scratch.Count);
        DropPage(merged == leftPage ? rightPage : leftPage);
        if (left.IsLeaf)
            RetireLongKey(separatorId);
        KeySizes both = parent.Branch(leftSlot).Sizes + parent.Branch(leftSlot + 1).Sizes;
        parent.Remove(leftSlot + 1);
        parent.SetBranch(leftSlot, new BranchEntry(merged, both));
        return true;
    }
}
