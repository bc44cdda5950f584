namespace Etcd.Store.Watch;

/// <summary>Watchers to be found by a key that they watch. Not thread-safe.</summary>
/// <param name="tables">Keys are spread over this many. Writes wait while a table grows, which for a million keys in one takes many milliseconds.</param>
internal sealed class WatcherSet(int tables = 1)
{
    // Of each key, the slot with the first of its WatcherList.
    private readonly HashSet<int>?[] _byKey = new HashSet<int>?[tables];
    private readonly WatcherSlots _slots = new();
    private readonly RangeTree _ranges = new();

    public int Count { get; private set; }

    public void Add(Watcher watcher)
    {
        Count++;
        if (!watcher.IsSingle)
        {
            _ranges.Add(watcher.Key, watcher.End, watcher);
            return;
        }
        HashSet<int> table = TableOf(watcher.Key) ??= new HashSet<int>(_slots);
        if (TryFind(table, watcher.Key, out int slot))
            WatcherList.Add(_slots[slot], watcher);
        else
            table.Add(_slots.Take(WatcherList.Add(null, watcher)));
    }

    public void Remove(Watcher watcher)
    {
        Count--;
        if (!watcher.IsSingle)
        {
            _ranges.Remove(watcher.Key, watcher.End, watcher);
            return;
        }
        ref HashSet<int>? table = ref TableOf(watcher.Key);
        TryFind(table!, watcher.Key, out int slot);
        if (WatcherList.Remove(_slots[slot]!, watcher) is { } rest)
        {
            _slots[slot] = rest;
            return;
        }
        table!.Remove(slot);
        _slots.Free(slot);
        if (table.Count == 0)
            table = null; // A table never shrinks.
    }

    /// <summary>Adds every watcher of the key to <paramref name="found"/>.</summary>
    public void Find(ReadOnlySpan<byte> key, List<Watcher> found)
    {
        if (TableOf(key) is { } table && TryFind(table, key, out int slot))
            WatcherList.AddTo(_slots[slot]!, found);
        if (!_ranges.IsEmpty)
            _ranges.Find(key, found);
    }

    private static bool TryFind(HashSet<int> table, ReadOnlySpan<byte> key, out int slot) => table.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out slot);

    private ref HashSet<int>? TableOf(ReadOnlySpan<byte> key) => ref _byKey[(uint)_slots.GetHashCode(key) % (uint)_byKey.Length];
}
