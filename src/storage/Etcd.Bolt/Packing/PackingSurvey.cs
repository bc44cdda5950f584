using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Bolt.Tree;

namespace Etcd.Bolt.Packing;

/// <summary>Walks through the leaves of all buckets in key order, a part at a time, and says which of them to write elsewhere.</summary>
/// <remarks>Between two parts the tree may change in any way: the walk goes on from a key, not from a page.</remarks>
internal sealed class PackingSurvey : IDisposable
{
    public const double FillPercent = Audit.Compaction.FillPercent;

    // Less is not worth the writes: of four pages at least one must become free.
    private const double WorthwhileShare = 0.75;

    private const int MostLeavesPerTask = 128;

    private readonly Arena _arena = new();
    private byte[] _bucket = [];
    private byte[] _from = [];
    private long _targetBytes;
    private ulong _limit;
    private bool _fillsUp;
    private bool _isOver = true;
    private long _pages;
    private int _maxPages;

    public List<PackingTask> Found { get; } = [];

    public void Begin(long targetBytes, bool fillsUp) => (_targetBytes, _fillsUp, _bucket, _from, _isOver) = (targetBytes, fillsUp, [], [], false);

    public bool Find(BoltReadTransaction reading, int maxPages)
    {
        Found.Clear();
        (_pages, _maxPages) = (0, maxPages);
        if (_isOver)
            return false;
        _limit = (ulong)(_targetBytes / reading.View.Meta.PageSizeBytes);
        BoltCursor names = reading.Cursor();
        for (bool isAt = names.Seek(_bucket); isAt; isAt = names.Next())
        {
            if (!names.Key.SequenceEqual(_bucket))
                (_bucket, _from) = (names.Key.ToArray(), []);
            if (!Walk(reading.View, reading.Bucket(_bucket).Value))
                return true; // Enough for one transaction.
        }
        _isOver = true;
        return Found.Count > 0;
    }

    public void Dispose() => _arena.Dispose();

    private bool Walk(DatabaseView view, BucketValue bucket)
    {
        if (bucket.IsInline)
            return true;
        TreePage root = bucket.RootPage(view);
        if (!root.IsLeaf)
            return Walk(view, root, bucket.Root.Number >= _limit, 0);
        if (bucket.Root.Number >= _limit)
            Add([], 1, root.Overflow + 1, fillsUp: false);
        return true;
    }

    /// <param name="isBeyond">A branch above these leaves lies beyond the limit: it moves with any leaf below it.</param>
    /// <returns>False if enough was found; <see cref="_from"/> says where to go on.</returns>
    private bool Walk(DatabaseView view, in TreePage branch, bool isBeyond, int depth)
    {
        if (depth > PageFormat.MaxDepth)
            throw branch.Corrupt($"tree is deeper than {PageFormat.MaxDepth} pages: it has a cycle");
        int first = _from.Length == 0 ? 0 : branch.FindChild(new SearchKey(_from));
        if (view.Page(branch[first].Child).IsLeaf)
            return WalkLeaves(view, branch, first, isBeyond);
        for (int i = first; i < branch.Count; i++)
        {
            PageId child = branch[i].Child;
            if (!Walk(view, view.Page(child), isBeyond || child.Number >= _limit, depth + 1))
                return false;
            isBeyond = false;
        }
        return true;
    }

    private bool WalkLeaves(DatabaseView view, in TreePage branch, int first, bool isBeyond)
    {
        for (int next = first; next < branch.Count;)
        {
            if (_pages >= _maxPages)
            {
                _from = branch[next].Key.ToArray();
                return false;
            }
            int leaves = 0;
            long pages = 0, beyond = 0, used = 0;
            for (; next + leaves < branch.Count && leaves < MostLeavesPerTask && (_fillsUp ? pages : beyond) < _maxPages; leaves++)
            {
                PageId id = branch[next + leaves].Child;
                bool isLeafBeyond = id.Number >= _limit;
                if (!isLeafBeyond && !_fillsUp)
                    continue; // It stays: no need to bring it into memory.
                TreePage leaf = view.Page(id);
                pages += leaf.Overflow + 1;
                beyond += isLeafBeyond ? leaf.Overflow + 1 : 0;
                used += leaf.UsedBytes - PageFormat.HeaderBytes;
            }
            bool fillsUp = _fillsUp && leaves > 1 && IsWorthFillingUp(view, branch, next, leaves, pages, used);
            if (fillsUp || beyond > 0 || isBeyond)
                Add(branch[next].Key.ToArray(), leaves, fillsUp ? pages : beyond, fillsUp);
            isBeyond = false;
            next += leaves;
        }
        return true;
    }

    private void Add(byte[] key, int leaves, long pages, bool fillsUp)
    {
        Found.Add(new PackingTask(_bucket, key, leaves, fillsUp));
        _pages += Math.Max(pages, 1);
    }

    private bool IsWorthFillingUp(DatabaseView view, in TreePage branch, int first, int leaves, long pages, long usedBytes)
    {
        long worthwhile = (long)(pages * WorthwhileShare);
        if (usedBytes > worthwhile * view.Meta.PageSizeBytes)
            return false;
        // Large records leave gaps in any case, so only the real cut tells.
        var all = new Node(_arena, isLeaf: true);
        for (int i = first; i < first + leaves; i++)
        {
            PageId id = branch[i].Child;
            all.Append(new Node(_arena, view.Page(id), id));
        }
        long needed = TreeSpiller.PagesFor(all, view.Meta.PageSizeBytes, FillPercent);
        _arena.Reset();
        return needed <= worthwhile;
    }
}
