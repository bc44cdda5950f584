using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc;

/// <summary>A growing list of revisions in rented memory. Dispose it exactly once.</summary>
internal struct RevisionList : IDisposable
{
    private Revision[]? _items;

    public int Count { get; private set; }

    public readonly Span<Revision> Items => _items.AsSpan(0, Count);

    public void Add(Revision revision)
    {
        if (_items is null || Count == _items.Length)
            Reserve(Math.Max(64, Count * 2));
        _items![Count++] = revision;
    }

    public void Truncate(int count) => Count = count;

    public void Dispose()
    {
        ListMemory.Return(_items);
        _items = null;
        Count = 0;
    }

    /// <summary>Makes room for that many in all, at least <see cref="Count"/>.</summary>
    public void Reserve(int capacity)
    {
        Revision[] larger = ListMemory.Rent<Revision>(capacity);
        Items.CopyTo(larger);
        ListMemory.Return(_items);
        _items = larger;
    }
}
