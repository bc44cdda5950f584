using System.Runtime.CompilerServices;
using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Bolt.Tree;

namespace Etcd.Bolt;

/// <summary>Walks a bucket in byte-wise key order, nested buckets included.</summary>
/// <remarks>
/// <para>Not thread-safe. Spans are valid while the transaction is open. Over a bucket of the write transaction it sees
/// the changes made so far and may be moved on after further ones: it continues from its key.</para>
/// <para>Every page that is entered must hold only keys of the range that its parent claims for it. Ranges of different
/// pages do not overlap, so a cursor cannot run in circles in a damaged file.</para>
/// </remarks>
public sealed class BoltCursor
{
    private const int UsualDepth = 6;

    private readonly BoltReadTransaction? _reader;
    private readonly BoltWriteBucket? _writer;
    private readonly BucketValue _bucket;
    private CursorFrame[] _path = new CursorFrame[UsualDepth];
    private int _depth;
    private long _changesSeen;
    private int _walkedLeaves, _readAheadTo; // The second is an index in the present leaf's parent.
    private long _readAheadPages; // Of each leaf.
    private bool _isAt;
    private Element _element;

    internal BoltCursor(BoltReadTransaction reader, BucketValue bucket)
    {
        _reader = reader;
        _bucket = bucket;
    }

    internal BoltCursor(BoltWriteBucket writer) => _writer = writer;

    /// <summary>Key at the position; empty before the first move and after the end.</summary>
    public ReadOnlySpan<byte> Key => Current.Key;

    /// <summary>Value at the position; empty if <see cref="IsBucket"/>.</summary>
    public ReadOnlySpan<byte> Value => Current.IsBucket ? default : Current.Value;

    /// <summary>Where the value at the position lies. Only for a read transaction's cursor on a value.</summary>
    public BoltPlace Place => View.PlaceOf(Current);

    /// <summary>The key at the position names a nested bucket.</summary>
    public bool IsBucket => Current.IsBucket;

    /// <summary>Saves the system calls that read small values ahead, unless the file is larger than the cache. A long walk over pages
    /// that other programs have pushed out of the cache then takes twenty times as long.</summary>
    public bool ExpectsCached { get; set; }

    /// <summary>Whether the keys and values of the leaves that it enters stay unverified, so that only their places can be trusted. The
    /// caller passes those that it uses to <see cref="BoltReadTransaction.Verify"/>.</summary>
    public bool SkipsRecords { get; set; }

    private DatabaseView View
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _reader is not null ? _reader.View : _writer!.Tree.Plan.Base;
    }

    private ref readonly Element Current
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get
        {
            _ = View; // Throws if the transaction is over.
            return ref _element;
        }
    }

    private ref CursorFrame Top => ref _path[_depth - 1];

    /// <summary>Moves to the smallest key.</summary>
    /// <returns>False if there is no key at all; likewise for the other moves.</returns>
    public bool First()
    {
        Start();
        DescendFirst();
        return Arrive(isForward: true);
    }

    public bool Last()
    {
        Start();
        DescendLast();
        return Arrive(isForward: false);
    }

    /// <summary>Moves to the next larger key; from the last one to the end, where every further step stays.</summary>
    public bool Next()
    {
        if (!IsAt())
            return false;
        if (HasChanged())
        {
            ReadOnlySpan<byte> key = _element.Key;
            if (!Seek(key) || !key.SequenceEqual(_element.Key))
                return _isAt; // The old key is gone: this is already the next one.
        }
        Top.Index++;
        return Arrive(isForward: true);
    }

    /// <summary>Moves to the next smaller key; from the first one to the end, where every further step stays.</summary>
    public bool Previous()
    {
        if (!IsAt())
            return false;
        if (HasChanged() && !Seek(_element.Key))
            return Last();
        Top.Index--;
        return Arrive(isForward: false);
    }

    /// <summary>Moves to <paramref name="key"/> or, if it is missing, to the next larger one.</summary>
    public bool Seek(ReadOnlySpan<byte> key)
    {
        var search = new SearchKey(key);
        Start();
        while (!Top.IsLeaf)
        {
            Top.Index = Top.FindChild(search);
            PushChild();
        }
        Top.Index = Top.Find(search);
        return Arrive(isForward: true);
    }

    /// <summary>Moves to a key at about some part of the bucket's space, for a sample: 0 is the first key, nearly 1 the last.</summary>
    public bool SeekPart(double part)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(part);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(part, 1);
        Start();
        while (true)
        {
            double place = part * Top.Count;
            Top.Index = Math.Min((int)place, Math.Max(Top.Count - 1, 0));
            part = place - Top.Index;
            if (Top.IsLeaf)
                return Arrive(isForward: true);
            PushChild();
        }
    }

    /// <summary>As <see cref="Foundation.Crc32C.Update"/>, and much quicker for a large <see cref="Value"/>, whose blocks were just compared
    /// with their checksums.</summary>
    /// <param name="bytes">The present value, or any bytes outside the file.</param>
    public uint UpdateCrc(uint crc, ReadOnlySpan<byte> bytes) =>
        SkipsRecords ? Foundation.Crc32C.Update(crc, bytes) : View.UpdateCrc(crc, bytes);

    private bool IsAt()
    {
        _ = View; // Throws if the transaction is over: its pages may be gone.
        return _isAt;
    }

    private bool HasChanged() => _writer is not null && _writer.Tree.Changes != _changesSeen;

    private void Start()
    {
        _depth = 0;
        _isAt = false;
        _walkedLeaves = _readAheadTo = 0;
        DatabaseView view = View;
        if (_writer is null)
        {
            Push(new CursorFrame(_bucket.RootPage(view)));
            return;
        }
        _changesSeen = _writer.Tree.Changes;
        Push(_writer.Tree.Root is { } root ? new CursorFrame(root) : new CursorFrame(_writer.Tree.StoredRoot));
    }

    private void DescendFirst()
    {
        while (!Top.IsLeaf)
            PushChild();
    }

    private void DescendLast()
    {
        Top.Index = Top.Count - 1;
        while (!Top.IsLeaf)
        {
            PushChild();
            Top.Index = Top.Count - 1;
        }
    }

    /// <summary>Moves to the neighbouring leaf as long as the index is outside its leaf, and reads the element there.</summary>
    private bool Arrive(bool isForward)
    {
        while ((uint)Top.Index >= (uint)Top.Count)
        {
            do
            {
                _depth--;
                if (_depth == 0)
                {
                    _isAt = false;
                    _element = default;
                    return false;
                }
                Top.Index += isForward ? 1 : -1;
            }
            while ((uint)Top.Index >= (uint)Top.Count);
            PushChild(isWalking: isForward);
            if (isForward)
                DescendFirst();
            else
                DescendLast();
        }
        _element = Top[Top.Index];
        _isAt = true;
        return true;
    }

    /// <param name="isWalking">From leaf to leaf: all of the page will be read, and then its right neighbour.</param>
    private void PushChild(bool isWalking = false)
    {
        Element parent = Top[Top.Index];
        if (Top.Node?.ChildAt(Top.Index) is { } child)
        {
            Push(new CursorFrame(child));
            return;
        }
        TreePage page = View.Page(parent.Child, SkipsRecords, isWalking && Top.Index < _readAheadTo ? _readAheadPages : 0);
        if (!page.IsLeaf)
        {
            _readAheadTo = 0;
        }
        else if (isWalking)
        {
            if (!ExpectsCached || View.ExceedsCache || page.Overflow > 1)
                ReadLeavesAhead(pagesEach: page.Overflow + 1L);
            page.PrefetchKeys();
            if (Top.Index + 1 < Top.Count)
                View.Prefetch(Top[Top.Index + 1].Child, isVerified: !SkipsRecords);
        }
        RequireRange(page, parent.Key);
        Push(new CursorFrame(page));
    }

    /// <summary>Twice as many as were walked, so that a short walk reads little. A branch does not say how long its children are.</summary>
    private void ReadLeavesAhead(long pagesEach)
    {
        int leaves = (int)Math.Min(2L * ++_walkedLeaves, Math.Max(ReadAhead.WindowBytes / (pagesEach * View.Meta.PageSizeBytes), 1));
        if (_readAheadTo - Top.Index > leaves / 2)
            return;
        var ahead = new ReadAhead(View, isPass: true);
        int end = Math.Min(Top.Index + 1 + leaves, Top.Count);
        for (_readAheadTo = Math.Max(_readAheadTo, Top.Index + 1); _readAheadTo < end; _readAheadTo++)
            ahead.Add(Top[_readAheadTo].Child, pagesEach);
        ahead.Flush();
        _readAheadPages = pagesEach;
    }

    private void RequireRange(in TreePage page, ReadOnlySpan<byte> from)
    {
        if (page.Count == 0)
            return;
        if (!page.IsLeaf)
            page.RequireOrder();
        if (page[0].Key.SequenceCompareTo(from) < 0)
            throw page.Corrupt("first key of the page is smaller than its parent says");
        for (int i = _depth - 1; i >= 0; i--)
        {
            if (_path[i].Index + 1 >= _path[i].Count)
                continue; // The last child ends where its parent ends.
            if (page[page.Count - 1].Key.SequenceCompareTo(_path[i][_path[i].Index + 1].Key) >= 0)
                throw page.Corrupt("last key of the page belongs to its right neighbour");
            return;
        }
    }

    private void Push(CursorFrame frame)
    {
        if (_depth > PageFormat.MaxDepth)
            throw View.Corrupt(-1, $"tree is deeper than {PageFormat.MaxDepth} pages: it has a cycle");
        if (_depth == _path.Length)
            Array.Resize(ref _path, _path.Length * 2);
        _path[_depth++] = frame;
    }
}

/// <summary>One level of a cursor's path: a changed node, or a page of the file.</summary>
internal struct CursorFrame
{
    private readonly TreePage _page;

    public CursorFrame(Node node)
    {
        Node = node;
    }

    public CursorFrame(TreePage page)
    {
        _page = page;
    }

    public Node? Node { get; }

    public int Index { get; set; }

    public readonly int Count => Node is not null ? Node.Count : _page.Count;

    public readonly bool IsLeaf => Node is not null ? Node.IsLeaf : _page.IsLeaf;

    public readonly Element this[int index] => Node is not null ? Node[index] : _page[index];

    public readonly int Find(in SearchKey key) => Node is not null ? Node.Find(key, out _) : _page.Find(key, out _);

    public readonly int FindChild(in SearchKey key) => Node is not null ? Node.FindChild(key) : _page.FindChild(key);
}
