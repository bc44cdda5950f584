using Etcd.Bolt.Format;

namespace Etcd.Bolt.Pages;

/// <summary>Asks the kernel for pages that will be read soon, neighbours in one request. A map otherwise reads 4 KB at a time, and waits
/// for each. A hint: any page id will do.</summary>
/// <param name="isPass">The pages are read once.</param>
internal ref struct ReadAhead(DatabaseView view, bool isPass)
{
    /// <summary>Of a pass. A sync of the log waits for all reads that the disk was given before it.</summary>
    public const int WindowBytes = 1 << 20;

    private ulong _from, _to;

    public void Add(PageId first, long pages)
    {
        if (first.Number >= view.Meta.HighWater)
            return;
        if (first.Number < _from || first.Number > _to)
        {
            Flush();
            _from = _to = first.Number;
        }
        _to = Math.Max(_to, first.Number + (ulong)pages);
    }

    public readonly void Flush()
    {
        long offset = (long)_from * view.Meta.PageSizeBytes, bytes = (long)(_to - _from) * view.Meta.PageSizeBytes;
        if (bytes == 0)
            return;
        if (isPass)
            view.Mapping.PrefetchForPass(offset, bytes, view.Meta.SizeBytes);
        else
            view.Mapping.Prefetch(offset, bytes);
    }
}
