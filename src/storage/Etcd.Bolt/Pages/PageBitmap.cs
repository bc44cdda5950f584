using System.Numerics;

namespace Etcd.Bolt.Pages;

/// <summary>A set of page numbers, one bit each, that finds runs of neighbours quickly.</summary>
/// <remarks>A database of 8 GiB needs 256 KiB. Not thread-safe.</remarks>
internal sealed class PageBitmap
{
    private const int WordBits = 64, ZoneWords = 64, ZonePages = ZoneWords * WordBits;
    private ulong[] _words = [];

    // For each zone: no longer run begins in it. A search lowers that, and a new member resets it. Without it, every search for a large
    // value would pass all holes that are too small, of which a compaction leaves more the further it gets.
    private int[] _longestRuns = [];

    public long Count { get; private set; }

    public bool Contains(ulong page)
    {
        ulong word = page / WordBits;
        return word < (ulong)_words.Length && (_words[word] & Bit(page)) != 0;
    }

    /// <returns>False if the page was a member already.</returns>
    public bool Add(ulong page)
    {
        int word = checked((int)(page / WordBits));
        if (word >= _words.Length)
        {
            Array.Resize(ref _longestRuns, Math.Max((word / ZoneWords) + 1, _longestRuns.Length * 2));
            Array.Resize(ref _words, _longestRuns.Length * ZoneWords);
        }
        if ((_words[word] & Bit(page)) != 0)
            return false;
        _words[word] |= Bit(page);
        _longestRuns[word / ZoneWords] = _longestRuns[Math.Max((word / ZoneWords) - 1, 0)] = int.MaxValue;
        Count++;
        return true;
    }

    public void Remove(ulong page)
    {
        if (!Contains(page))
            return;
        _words[page / WordBits] &= ~Bit(page);
        Count--;
    }

    /// <summary>A new set with the members of two that have none in common.</summary>
    public static PageBitmap Union(PageBitmap first, PageBitmap second)
    {
        if (first._words.Length < second._words.Length)
            return Union(second, first);
        var union = new PageBitmap { _words = [.. first._words], Count = first.Count + second.Count };
        union._longestRuns = [.. Enumerable.Repeat(int.MaxValue, first._longestRuns.Length)];
        for (int word = 0; word < second._words.Length; word++)
            union._words[word] |= second._words[word];
        return union;
    }

    public void Clear()
    {
        _words.AsSpan().Clear();
        Count = 0;
    }

    /// <summary>Takes the lowest run of <paramref name="length"/> neighbours out of the set.</summary>
    /// <returns>False if there is no such run.</returns>
    public bool TryTakeRun(long length, out ulong first)
    {
        if (!TryFindRun(length, out first))
            return false;
        for (ulong page = first; page < first + (ulong)length; page++)
            _words[page / WordBits] &= ~Bit(page);
        Count -= length;
        return true;
    }

    /// <summary>The members in ascending order.</summary>
    public IEnumerable<ulong> Members()
    {
        for (int word = 0; word < _words.Length; word++)
        {
            for (ulong bits = _words[word]; bits != 0; bits &= bits - 1)
                yield return ((ulong)word * WordBits) + (ulong)BitOperations.TrailingZeroCount(bits);
        }
    }

    /// <summary>Finds the lowest run of <paramref name="length"/> neighbours and leaves it in the set.</summary>
    public bool TryFindRun(long length, out ulong first)
    {
        for (int zone = 0; Count >= length && zone < _longestRuns.Length; zone++)
        {
            if (_longestRuns[zone] < length)
                continue;
            if (TryFindRunIn(zone, length, out first))
                return true;
            // A longer run could be completed by a page beyond the next zone, which does not reset this one.
            if (length <= ZonePages)
                _longestRuns[zone] = (int)length - 1;
        }
        first = 0;
        return false;
    }

    /// <summary>Follows a run beyond the end of the zone.</summary>
    private bool TryFindRunIn(int zone, long length, out ulong first)
    {
        long run = 0;
        first = 0;
        int end = (zone + 1) * ZoneWords;
        for (int word = zone * ZoneWords; word < end || (word < _words.Length && run > 0 && first / WordBits < (ulong)end); word++)
        {
            ulong bits = _words[word];
            if (bits == 0)
            {
                run = 0;
                continue;
            }
            // Walks the word in alternating stretches of zeros and ones.
            for (int bit = 0; bit < WordBits;)
            {
                int zeros = BitOperations.TrailingZeroCount(bits >> bit);
                if (zeros > 0)
                    run = 0;
                bit += zeros;
                if (bit >= WordBits)
                    break;
                int ones = Math.Min(BitOperations.TrailingZeroCount(~(bits >> bit)), WordBits - bit);
                if (run == 0)
                    first = ((ulong)word * WordBits) + (ulong)bit;
                run += ones;
                if (run >= length)
                    return true;
                bit += ones;
            }
        }
        return false;
    }

    private static ulong Bit(ulong page) => 1UL << (int)(page % WordBits);
}
