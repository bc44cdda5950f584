using Etcd.Foundation.FailPoints;
using Etcd.Store.Backend;

namespace Etcd.Store.Watch;

/// <summary>Gives watchers numbers, and compares those numbers by the watchers' keys. Not thread-safe.</summary>
/// <remarks>A hash table of the watchers themselves is walked from its beginning in every garbage collection after it got a new one.
/// A table of numbers is never walked.</remarks>
internal sealed class WatcherSlots : IEqualityComparer<int>, IAlternateEqualityComparer<ReadOnlySpan<byte>, int>
{
    private static int SlotsPerChunk => Limit.Of(512, least: 2);

    private readonly List<Watcher?[]> _chunks = [];
    private readonly Stack<int> _free = new();
    private int _count;

    public ref Watcher? this[int slot] => ref _chunks[slot / SlotsPerChunk][slot % SlotsPerChunk];

    public int Take(Watcher watcher)
    {
        if (!_free.TryPop(out int slot))
            slot = _count++;
        if (slot / SlotsPerChunk == _chunks.Count)
            _chunks.Add(new Watcher?[SlotsPerChunk]);
        this[slot] = watcher;
        return slot;
    }

    public void Free(int slot)
    {
        this[slot] = null;
        _free.Push(slot);
        if (_free.Count < _count || _chunks.Count == 1)
            return;
        // The last of many watchers has left.
        _count = 0;
        _chunks.Clear();
        _free.Clear();
        _free.TrimExcess();
    }

    public bool Equals(int x, int y) => Equals(this[x]!.Key, y);

    public bool Equals(ReadOnlySpan<byte> alternate, int other) => alternate.SequenceEqual(this[other]!.Key);

    public int GetHashCode(int obj) => GetHashCode(this[obj]!.Key);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => ByteComparer.Instance.GetHashCode(alternate);

    public int Create(ReadOnlySpan<byte> alternate) => throw new NotSupportedException("keys are only looked up");
}
