using Etcd.Protocol.Raft;

namespace Etcd.Raft;

/// <summary>A run of entries in one array. Its slices never change, so any thread may keep them.</summary>
/// <remarks><code>
///   _array   | dropped | live entries | free |
///            0      _start      _start+Count
/// </code>
/// A place in the array is written once: appending fills free places, everything that would overwrite moves to a new
/// array. So a slice that was handed to another thread needs no copy.</remarks>
internal sealed class EntryBuffer
{
    // Small enough to stay out of the large-object heap, large enough that single entries do not allocate each time.
    private const int MinCapacity = 128;

    /// <summary>Payload of dropped entries that the array may keep from the garbage collector.</summary>
    private const long MaxDroppedBytes = 4 << 20;

    private Entry[] _array = [];
    private long _droppedBytes;
    private int _start;

    public int Count { get; private set; }

    public ref readonly Entry this[int position] => ref Span[position];

    public ReadOnlySpan<Entry> Span => _array.AsSpan(_start, Count);

    public ArraySegment<Entry> Slice(int position, int count) => new ArraySegment<Entry>(_array, _start, Count).Slice(position, count);

    /// <summary>Adds places for <paramref name="count"/> entries, which the caller fills before anything else happens.</summary>
    public Span<Entry> Extend(int count)
    {
        if (_array.Length - _start - Count < count)
            MoveTo(Math.Max(MinCapacity, Math.Max(Count + count, Count * 2)), 0);
        Count += count;
        return _array.AsSpan(_start + Count - count, count);
    }

    public void Append(ReadOnlySpan<Entry> entries) => entries.CopyTo(Extend(entries.Length));

    /// <summary>Forgets the first entries but keeps the array, whose free places are used on.</summary>
    public void DropFirst(int count)
    {
        _droppedBytes += (long)EntrySize.Payload(Span[..count]);
        _start += count;
        Count -= count;
        if (_droppedBytes > MaxDroppedBytes)
            MoveTo(Math.Max(MinCapacity, Count * 2), 0);
    }

    /// <summary>Forgets the first entries and lets the garbage collector have their payloads.</summary>
    /// <remarks>Keeps as much room as there was: a log grows back to its old length before it is compacted again.</remarks>
    public void ReleaseFirst(int count) => MoveTo(Math.Max(MinCapacity, Count), count);

    /// <summary>Keeps the first entries only. Another thread may still read the places after them, so they move to a new array.</summary>
    public void Truncate(int count)
    {
        if (count == Count)
            return;
        Count = count;
        MoveTo(count, 0);
    }

    private void MoveTo(int capacity, int skip)
    {
        var array = new Entry[capacity];
        Span[skip..].CopyTo(array);
        Count -= skip;
        (_array, _start, _droppedBytes) = (array, 0, 0);
    }
}
