using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Foundation;

namespace Etcd.Bolt;

/// <summary>A copy of one committed state, to be read in order. Only what the state uses is copied: free pages and the unused ends of
/// pages are zeros, so the copy has no byte that was deleted. One reader.</summary>
public sealed class BoltSnapshot : IDisposable
{
    private readonly PageBitmap _unused;
    private readonly int _pageSizeBytes;
    private long _position, _readAheadTo;

    // Of the page, with its overflow, that the position is in: where its content ends, and where the next one begins.
    private long _contentEnd, _pageEnd;

    internal BoltSnapshot(BoltReadTransaction transaction, PageBitmap unused)
    {
        (Transaction, _unused, _pageSizeBytes) = (transaction, unused, transaction.View.Meta.PageSizeBytes);
        _contentEnd = _pageEnd = (long)PageId.FirstData * _pageSizeBytes;
    }

    /// <summary>The state that is copied. It ends with this snapshot.</summary>
    public BoltReadTransaction Transaction { get; }

    /// <summary>Copies the next bytes.</summary>
    /// <returns>Bytes copied; less than the buffer only at the end.</returns>
    /// <exception cref="CorruptException">The database has checksums, and a page does not match them.</exception>
    public int Read(Span<byte> buffer)
    {
        ReadAheadOf(_position + buffer.Length);
        long start = _position, end = start + Transaction.ReadPrefetched(start, buffer);
        // The rest of a large page may have left the cache since an earlier call verified it.
        if (start >= (long)PageId.FirstData * _pageSizeBytes && Math.Min(end, _contentEnd) - start is > 0 and var rest)
            Transaction.Verify(Transaction.View.Bytes(start, (int)rest));
        while (_position < end)
        {
            if (_position == _pageEnd)
                EnterPage();
            long stop = Math.Min(_pageEnd, end), unusedFrom = Math.Clamp(_contentEnd, _position, stop);
            buffer[(int)(unusedFrom - start)..(int)(stop - start)].Clear();
            _position = stop;
        }
        return (int)(end - start);
    }

    public void Dispose() => Transaction.Dispose();

    /// <summary>The disk reads while the caller sends.</summary>
    private void ReadAheadOf(long offset)
    {
        if (_readAheadTo - offset >= ReadAhead.WindowBytes / 2)
            return;
        long from = Math.Max(_readAheadTo, _position);
        _readAheadTo = offset + ReadAhead.WindowBytes;
        Transaction.View.Mapping.PrefetchForPass(from, _readAheadTo - from, Transaction.SizeBytes);
    }

    private void EnterPage()
    {
        var id = new PageId((ulong)(_position / _pageSizeBytes));
        (long pages, long contentBytes) = _unused.Contains(id.Number) ? (1, 0) : Measure(Transaction.View, id);
        (_contentEnd, _pageEnd) = (_position + contentBytes, _position + (pages * _pageSizeBytes));
    }

    private (long Pages, long ContentBytes) Measure(DatabaseView view, PageId id)
    {
        try
        {
            if (id == view.Meta.Freelist)
                return (FreePages.StoredListPages(view), FreePages.StoredListPages(view) * _pageSizeBytes);
            TreePage page = view.Page(id);
            return (page.Overflow + 1L, page.UsedBytes);
        }
        catch (CorruptException) when (!view.HasChecksums)
        {
            return (1, _pageSizeBytes); // Copied as it is: a backup of a damaged file is better than none.
        }
    }
}
