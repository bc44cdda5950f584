using Etcd.Bolt.Format;
using Etcd.Foundation;

namespace Etcd.Bolt.Pages;

/// <summary>What the open write transaction does to the pages of the file: gives some up, takes others and will write them.</summary>
/// <remarks>Nothing here touches the disk. One per database, used by one write transaction after another.</remarks>
internal sealed class PagePlan(Freelist freelist)
{
    private readonly List<PageImage> _images = [];
    private DatabaseView? _base;
    private long _promised;

    public ulong TransactionId { get; private set; }

    /// <summary>First page id that was never used; rises when the free list has nothing that fits.</summary>
    public ulong HighWater { get; private set; }

    /// <summary>If set, the commit gives up free pages at the end of the file, but none before this one.</summary>
    public ulong? LeastHighWater { get; set; }

    public DatabaseView Base => _base ?? throw new InvalidOperationException("no write transaction is open");

    public void Begin(DatabaseView view, ReadOnlySpan<ulong> readers)
    {
        _base = view;
        HighWater = view.Meta.HighWater;
        TransactionId = view.Meta.TransactionId + 1;
        freelist.Release(readers);
    }

    public PageId Take(long pages)
    {
        Invariant.Holds(pages is > 0 and <= uint.MaxValue, $"a run of {pages} pages");
        if (freelist.TryTake(pages, TransactionId, out PageId first))
            return first;
        first = new PageId(HighWater);
        HighWater += (ulong)pages;
        freelist.NoteAllocation(first.Number, pages, TransactionId);
        return first;
    }

    /// <summary>Sets free pages aside for something that could as well stay where it is: it must not make the file longer.</summary>
    /// <param name="before">They must be neighbours and lie before this page; null if any will do.</param>
    /// <returns>False if there are none.</returns>
    public bool TryPromise(long pages, PageId? before)
    {
        if (freelist.FreePages - _promised < pages || (before is { } id && !freelist.HasFreeBelow(id.Number, pages)))
            return false;
        _promised += pages;
        return true;
    }

    /// <summary>Moves the high water mark down over free pages, if that was asked for. Call when all pages are placed.</summary>
    public void LowerHighWater()
    {
        if (LeastHighWater is { } least)
            HighWater = freelist.TakeFromEnd(HighWater, least);
    }

    public void GiveUp(PageId first, uint overflow)
    {
        if (!freelist.TryGiveUp(first, overflow + 1L))
            throw new CorruptException(Base.Path, (long)first.Number * Base.Meta.PageSizeBytes, $"page {first}: already freed; two parts of the tree use it");
    }

    public void Add(in PageImage image)
    {
        _images.Add(image);
    }

    /// <summary>Everything to write, ascending by page, so that neighbours leave in one write.</summary>
    public List<PageImage> Images()
    {
        _images.Sort(static (a, b) => a.First.Number.CompareTo(b.First.Number));
        return _images;
    }

    public void Commit()
    {
        freelist.Commit(TransactionId);
        End();
    }

    public void Rollback()
    {
        freelist.Rollback();
        End();
    }

    private void End()
    {
        _images.Clear();
        LeastHighWater = null;
        _promised = 0;
        _base = null;
    }
}
