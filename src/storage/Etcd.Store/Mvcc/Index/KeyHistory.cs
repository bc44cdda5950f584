using System.Runtime.InteropServices;
using Etcd.Store.Backend;

namespace Etcd.Store.Mvcc.Index;

/// <summary>The older revisions of one key, ascending; the newest is in its <see cref="KeyEntry"/>.</summary>
/// <remarks>Generations are not stored apart: a deletion ends one.
/// <para>The writer appends in place while readers search. A reader only looks here for a revision below the newest one of the
/// entry that it saw, and everything appended after that entry was published is at least that newest one. Unused items are
/// <see cref="long.MaxValue"/>, and an item that is half written still reads as something between the two values, because
/// all low bytes of the unused value are set. So a search never stops at an item that it should not see.</para></remarks>
/// <param name="items">A block of a <see cref="HistoryArena"/>; empty for a key without older revisions.</param>
internal readonly ref struct KeyHistory(ReadOnlySpan<PastRevision> items)
{
    private readonly ReadOnlySpan<PastRevision> _items = items;

    public int Count => CountUpTo(long.MaxValue);

    public (Revision Revision, bool IsTombstone) this[int index] => (_items[index].Revision, _items[index].IsTombstone);

    public bool BeginsBefore(Revision revision) => !_items.IsEmpty && _items[0].Revision.CompareTo(revision) < 0;

    /// <summary>The newest revision whose main part is at most <paramref name="atMain"/>.</summary>
    /// <returns>False if all are newer.</returns>
    public bool TryFind(long atMain, out Revision revision, out bool tombstone)
    {
        int count = CountUpTo(atMain);
        (revision, tombstone) = count > 0 ? this[count - 1] : default;
        return count > 0;
    }

    /// <summary>What the revisions before this one take. Those that the writer appends meanwhile are not before an entry's newest.</summary>
    public KeySizes SizesBefore(Revision newest)
    {
        int count = CountUpTo(newest.Main - 1);
        while (count < _items.Length && _items[count].Revision.CompareTo(newest) < 0)
            count++;
        return SizesOfFirst(count);
    }

    public KeySizes SizesOfFirst(int count) => count == 0 ? default : PastRevision.SizesOf(count, _items[count - 1].BytesUpToHere);

    /// <summary>Revisions whose main part is at most <paramref name="main"/>.</summary>
    public int CountUpTo(long main)
    {
        main = Math.Min(main, long.MaxValue - 1);
        int low = 0;
        int high = _items.Length;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (_items[middle].Main <= main)
                low = middle + 1;
            else
                high = middle;
        }
        return low;
    }
}

/// <summary>An item of a <see cref="KeyHistory"/>.</summary>
/// <param name="bytesUpToHere">The size of its record and of all before it in the history, so that a sum takes one look.</param>
[StructLayout(LayoutKind.Sequential, Pack = 2)]
internal readonly struct PastRevision(Revision revision, bool tombstone, long bytesUpToHere)
{
    public const int Bytes = 18;
    public static readonly PastRevision Unused = new(new Revision(long.MaxValue, int.MaxValue), tombstone: false, bytesUpToHere: 0);
    private const uint TombstoneBit = 1u << 31;
    public readonly long Main = revision.Main;
    private readonly uint _subAndBit = (uint)revision.Sub | (tombstone ? TombstoneBit : 0);
    private readonly uint _lowBytes = (uint)bytesUpToHere;
    private readonly ushort _highBytes = (ushort)(bytesUpToHere >> 32);

    public Revision Revision => new(Main, (int)(_subAndBit & ~TombstoneBit));

    public bool IsTombstone => (_subAndBit & TombstoneBit) != 0;

    public long BytesUpToHere => ((long)_highBytes << 32) | _lowBytes;

    public static KeySizes SizesOf(int revisions, long recordBytes) => new(Keys: 0, LiveBytes: 0, recordBytes, (long)revisions * Bytes);

    public PastRevision Moved(long byBytes) => new(Revision, IsTombstone, BytesUpToHere + byBytes);
}
