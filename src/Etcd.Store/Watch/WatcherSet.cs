using Etcd.Store.Backend;

namespace Etcd.Store.Watch;

/// <summary>Watchers to be found by a key that they watch. Not thread-safe.</summary>
/// <param name="tables">Keys are spread over this many. Writes wait while a table grows, which for a million keys in one takes many milliseconds.</param>
internal sealed class WatcherSet(int tables = 1)
{
    // Of each key, the first of its WatcherList.
    private readonly HashSet<Watcher>?[] _byKey = new HashSet<Watcher>?[tables];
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
        HashSet<Watcher> table = TableOf(watcher.Key) ??= new HashSet<Watcher>(ByKey.Instance);
        if (!table.TryGetValue(watcher, out Watcher? first))
            table.Add(watcher);
        WatcherList.Add(first, watcher);
    }

    public void Remove(Watcher watcher)
    {
        Count--;
        if (!watcher.IsSingle)
        {
            _ranges.Remove(watcher.Key, watcher.End, watcher);
            return;
        }
        ref HashSet<Watcher>? table = ref TableOf(watcher.Key);
        table!.TryGetValue(watcher, out Watcher? first);
        table.Remove(watcher);
        if (WatcherList.Remove(first!, watcher) is { } rest)
            table.Add(rest);
        else if (table.Count == 0)
            table = null; // A table never shrinks.
    }

    /// <summary>Adds every watcher of the key to <paramref name="found"/>.</summary>
    public void Find(ReadOnlySpan<byte> key, List<Watcher> found)
    {
        if (TableOf(key) is { } table && table.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out Watcher? first))
            WatcherList.AddTo(first, found);
        if (!_ranges.IsEmpty)
            _ranges.Find(key, found);
    }

    private ref HashSet<Watcher>? TableOf(ReadOnlySpan<byte> key) => ref _byKey[(uint)ByteComparer.Instance.GetHashCode(key) % (uint)_byKey.Length];

    private sealed class ByKey : IEqualityComparer<Watcher>, IAlternateEqualityComparer<ReadOnlySpan<byte>, Watcher>
    {
        public static readonly ByKey Instance = new();

        public bool Equals(Watcher? x, Watcher? y) => Equals(x!.Key.AsSpan(), y!);

        public bool Equals(ReadOnlySpan<byte> alternate, Watcher other) => alternate.SequenceEqual(other.Key);

        public int GetHashCode(Watcher obj) => GetHashCode(obj.Key.AsSpan());

        public int GetHashCode(ReadOnlySpan<byte> alternate) => ByteComparer.Instance.GetHashCode(alternate);

        public Watcher Create(ReadOnlySpan<byte> alternate) => throw new NotSupportedException("keys are only looked up");
    }
}
