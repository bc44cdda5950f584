using Etcd.Foundation;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;

namespace Etcd.Wal.Indexing;

/// <summary>Where the entries of an open log are in its segments, so that old ones can be read again. In memory only: it covers what this
/// process has replayed or written, without a gap. Thread-safe, and never locked while the disk works.</summary>
/// <remarks>Segments also hold entries that a later leader or a snapshot has replaced, and a follower must never get those. The index
/// sees every record in the order of the log, and drops what it replaces.</remarks>
public sealed class EntryIndex
{
    /// <summary>A block has more only if it is a single entry.</summary>
    private static int BlockBytes => Limit.Of(1 << 20, least: 256);

    /// <summary>About what an entry takes beside its data.</summary>
    private const int EntryHeadBytes = 32;

    private readonly Lock _lock = new();
    private readonly List<EntryBlock> _blocks = [];
    private readonly IFileSystem _files;
    private ulong _lastIndex;
    private long _bytes;

    internal EntryIndex(IFileSystem files) => _files = files;

    /// <returns>Null if the index does not cover that entry.</returns>
    public ulong? TermOf(ulong index)
    {
        lock (_lock)
            return Find(index) is >= 0 and var at ? _blocks[at].Term : null;
    }

    /// <summary>The log from an entry to its end.</summary>
    /// <returns>Null if the index does not cover that entry.</returns>
    public LogTail? TailFrom(ulong index)
    {
        lock (_lock)
        {
            if (Find(index) is not (>= 0 and var at))
                return null;
            EntryBlock block = _blocks[at];
            long blockBytes = (at + 1 < _blocks.Count ? _blocks[at + 1].BytesBefore : _bytes) - block.BytesBefore;
            long skippedBytes = blockBytes * (long)(index - block.FirstIndex) / (long)(LastIndexOf(at) - block.FirstIndex + 1);
            return new LogTail(_lastIndex - index + 1, _bytes - block.BytesBefore - skippedBytes, block.Place.Path);
        }
    }

    /// <summary>Reads about a megabyte of entries from the disk. After a failure the index no longer covers them.</summary>
    /// <param name="first">The first one.</param>
    /// <param name="last">None after it. It must be committed, and saved.</param>
    /// <returns>At least one; null if the index does not cover <paramref name="first"/>.</returns>
    /// <exception cref="CorruptException">The segment is damaged.</exception>
    /// <exception cref="IOException">It is gone, or the disk failed.</exception>
    public Entry[]? Read(ulong first, ulong last)
    {
        EntryBlock block;
        lock (_lock)
        {
            if (Find(first) is not (>= 0 and var at))
                return null;
            (block, last) = (_blocks[at], Math.Min(last, LastIndexOf(at)));
        }
        try
        {
            return block.Read(_files, first, last);
        }
        catch
        {
            ForgetUpTo(each => each.FirstIndex <= first);
            throw;
        }
    }

    /// <summary>This segment was deleted, and all before it.</summary>
    public void Forget(string segmentPath) =>
        ForgetUpTo(block => Path.GetFileName(block.Place.Path.AsSpan()).SequenceCompareTo(Path.GetFileName(segmentPath.AsSpan())) <= 0);

    /// <summary>The next entry of the log. It replaces the one with its index, and all later ones.</summary>
    internal void Add(in Entry entry, in RecordPlace place)
    {
        long bytes = entry.Data.Length + EntryHeadBytes;
        lock (_lock)
        {
            bool isNext = _blocks.Count > 0 && entry.Index == _lastIndex + 1;
            if (!isNext)
                DropFrom(entry.Index);
            bool continuesBlock = isNext && _blocks[^1] is var open && open.Term == entry.Term && open.Place.Path == place.Path
                && _bytes + bytes - open.BytesBefore <= BlockBytes;
            if (!continuesBlock)
                _blocks.Add(new EntryBlock(entry.Index, entry.Term, place, _bytes));
            (_lastIndex, _bytes) = (entry.Index, _bytes + bytes);
        }
    }

    /// <summary>The next record of the log is a snapshot's. One that does not match the entries came from a leader, and replaced
    /// them.</summary>
    internal void Add(in WalSnapshot snapshot)
    {
        lock (_lock)
        {
            bool replacesLog = _blocks.Count > 0 && snapshot.Index >= _blocks[0].FirstIndex && TermOf(snapshot.Index) != snapshot.Term;
            if (replacesLog)
                _blocks.Clear();
        }
    }

    private void DropFrom(ulong index)
    {
        // After a gap, and before the first block, nothing stays.
        int kept = Find(index - 1) + 1;
        _blocks.RemoveRange(kept, _blocks.Count - kept);
    }

    private void ForgetUpTo(Predicate<EntryBlock> isGone)
    {
        lock (_lock)
            _blocks.RemoveRange(0, _blocks.FindLastIndex(isGone) + 1);
    }

    private ulong LastIndexOf(int block) => block + 1 < _blocks.Count ? _blocks[block + 1].FirstIndex - 1 : _lastIndex;

    /// <returns>The block that has the entry; -1 if none does.</returns>
    private int Find(ulong index)
    {
        if (index > _lastIndex)
            return -1;
        int low = 0, high = _blocks.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = _blocks[middle].FirstIndex <= index ? (middle + 1, high) : (low, middle);
        }
        return low - 1;
    }
}

/// <summary>The newest entries of a log.</summary>
/// <param name="Bytes">An estimate.</param>
/// <param name="SegmentPath">Where the oldest of them is.</param>
public readonly record struct LogTail(ulong Entries, long Bytes, string SegmentPath);
