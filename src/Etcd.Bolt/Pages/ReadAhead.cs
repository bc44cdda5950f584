using Etcd.Bolt.Format;

namespace Etcd.Bolt.Pages;

/// <summary>Asks the kernel for pages that will be read soon, neighbours in one request. A map otherwise reads 4 KB at a time, and waits
/// for each. A hint: any page id will do.</summary>
internal ref struct ReadAhead(DatabaseView view)
{
    /// <summary>For a pass over the file in its own order.</summary>
    public const int WindowBytes = 4 << 20;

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
        if (_to > _from)
            view.Mapping.Prefetch((long)_from * view.Meta.PageSizeBytes, (long)(_to - _from) * view.Meta.PageSizeBytes);
    }
}
