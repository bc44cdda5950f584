using System.Runtime.CompilerServices;
using Etcd.Bolt.Checksums;
using Etcd.Bolt.Format;
using Etcd.Foundation;

namespace Etcd.Bolt.Pages;

/// <summary>One committed state: its meta page and the map in which its pages lie. Hands out checked pages.</summary>
/// <remarks>Readers enter and leave without a lock. A view retires when the next commit replaces it; from then on nobody can
/// enter, and when the last reader has left its share of the map is given up. Bounds argument: the map and the file are at
/// least <see cref="Meta"/>.SizeBytes long (the owner sees to it), and only pages below the high water mark are handed out.</remarks>
internal sealed unsafe class DatabaseView
{
    private const int Retired = int.MinValue;

    private readonly MappedFile _mapping;
    private readonly byte* _base;
    private readonly int _pageSizeBytes;
    private readonly ulong _highWater;
    private readonly BlockSums? _sums;
    private readonly Action<CorruptException>? _damaged;

    // Number of readers; the sign bit is set once retired.
    private int _readers;

    /// <param name="mapping">One share of it, which the view gives up in the end.</param>
    /// <param name="sums">Null if the file has no checksums.</param>
    /// <param name="damaged">Told of every fault that is found.</param>
    public DatabaseView(MappedFile mapping, Meta meta, string path, BlockSums? sums = null, Action<CorruptException>? damaged = null)
    {
        (_sums, _damaged) = (sums, damaged);
        Invariant.Holds(mapping.Length >= meta.SizeBytes, $"map of {mapping.Length} bytes is shorter than {meta.HighWater} pages");
        _mapping = mapping;
        _base = mapping.Pointer;
        _pageSizeBytes = meta.PageSizeBytes;
        _highWater = meta.HighWater;
        Meta = meta;
        Path = path;
        ExceedsCache = meta.SizeBytes > mapping.CacheBytes;
    }

    public Meta Meta { get; }

    public string Path { get; }

    public MappedFile Mapping => _mapping;

    public bool HasChecksums => _sums is not null;

    public bool HasFoundDamage => _sums is { HasFoundDamage: true };

    /// <summary>Most pages come from the disk, so asking for them ahead is worth a system call.</summary>
    public bool ExceedsCache { get; }

    public int Readers => Volatile.Read(ref _readers) & ~Retired;

    public BucketValue RootBucket => new(Meta.Root, Meta.RootSequence);

    /// <summary>The bytes of this state, meta pages and free pages included.</summary>
    /// <param name="offset">0 to SizeBytes.</param>
    public ReadOnlySpan<byte> Bytes(long offset, int count) => new(_base + offset, (int)Math.Min(count, Meta.SizeBytes - offset));

    /// <summary>Where the value of an element of this state lies.</summary>
    public BoltPlace PlaceOf(in Element element)
    {
        Invariant.Holds(element.Data >= _base && element.Data < _base + Meta.SizeBytes, "the element is not in the file");
        return new BoltPlace(element.Data - _base + element.KeyBytes, element.ValueBytes);
    }

    /// <returns>False if the view has retired; the caller takes the newer one.</returns>
    public bool TryEnter()
    {
        int readers = Volatile.Read(ref _readers);
        while (readers >= 0)
        {
            int seen = Interlocked.CompareExchange(ref _readers, readers + 1, readers);
            if (seen == readers)
                return true;
            readers = seen;
        }
        return false;
    }

    public void Leave()
    {
        if (Interlocked.Decrement(ref _readers) == Retired)
            _mapping.Release();
    }

    /// <summary>Called once, after the newer view is in place.</summary>
    public void Retire()
    {
        if (Interlocked.Add(ref _readers, Retired) == Retired)
            _mapping.Release();
    }

    /// <summary>A branch or leaf page whose content matches its checksums. Nobody reads the unused end of a leaf.</summary>
    /// <param name="skipsRecords">Whether only the header and the elements of a leaf are verified.</param>
    /// <param name="requestedPages">How many of its pages the caller has asked the kernel for.</param>
    /// <exception cref="CorruptException">The id is out of bounds or the page is not what it should be.</exception>
    public TreePage Page(PageId id, bool skipsRecords = false, long requestedPages = 0)
    {
        PageHeader header = Header(id, out byte* start);
        long bytes = (header.Overflow + 1L) * _pageSizeBytes;
        if (header.Overflow >= requestedPages)
            ReadOverflow(id, header.Overflow);
        long headBytes = PageFormat.HeaderBytes + ((long)header.Count * PageFormat.ElementBytes), verified = bytes;
        // The element that says where the last record ends lies before that, so damage in it is found all the same.
        if (header.Flags == PageFormat.LeafFlag && headBytes <= bytes)
            verified = skipsRecords ? headBytes : Math.Clamp(TreePage.ClaimedEnd(start, header.Count, isLeaf: true), headBytes, bytes);
        Verify(start, verified);
        return Checked(start, bytes, header);
    }

    /// <summary>Asks for the rest of a page with large values in one read. That costs little if the cache has them.</summary>
    public void ReadOverflow(PageId id, long overflow)
    {
        if (overflow > 1)
            _mapping.Prefetch(((long)id.Number + 1) * _pageSizeBytes, overflow * _pageSizeBytes);
    }

    /// <summary>As <see cref="Page"/>, without the checksums: it is safe to read, and may be wrong.</summary>
    public TreePage UnverifiedPage(PageId id)
    {
        PageHeader header = Header(id, out byte* start);
        return Checked(start, (header.Overflow + 1L) * _pageSizeBytes, header);
    }

    /// <summary>Compares the blocks that hold some bytes with their checksums. Bytes outside the map have none.</summary>
    public void Verify(byte* start, long bytes)
    {
        if (_sums is not null && IsInMap(start)
            && _sums.FindMismatch(_base, BlockOf(start), BlockOf(start + bytes - 1)) is >= 0 and var block)
            throw Mismatch(block);
    }

    /// <summary>As <see cref="Verify"/>, for one key with its value, and for the element that says where they are.</summary>
    public void VerifyRecord(byte* element, byte* record, long bytes)
    {
        if (_sums is null)
            return;
        long first = BlockOf(record), last = BlockOf(record + bytes - 1);
        long block = _sums.FindMismatch(_base, BlockOf(element), first, Math.Min(first + 1, last));
        if (block >= 0 || (block = _sums.FindMismatch(_base, first + 2, last)) >= 0)
            throw Mismatch(block);
    }

    /// <summary>As <see cref="Crc32C.Update"/>. Bytes in the map must have been verified, and are then mostly not read again.</summary>
    public uint UpdateCrc(uint crc, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* start = bytes)
            return _sums is not null && IsInMap(start) ? _sums.UpdateCrc(crc, start - _base, bytes) : Crc32C.Update(crc, bytes);
    }

    public CorruptException Mismatch(long block) => Corrupt(
        block * BlockSums.BlockBytes, $"page {block * BlockSums.BlockBytes / _pageSizeBytes} does not match its checksum");

    /// <summary>Asks the processor for a page that will be needed soon. This is a hint, so any id will do.</summary>
    /// <param name="isVerified">Whether all of the page will be verified, or only its beginning read.</param>
    public void Prefetch(PageId id, bool isVerified)
    {
        if (id.Number < _highWater)
            PrefetchInMemory((long)id.Number * _pageSizeBytes, isVerified && HasChecksums ? _pageSizeBytes : 1);
    }

    /// <inheritdoc cref="ProcessorCache.Prefetch"/>
    public void PrefetchInMemory(long offset, int bytes) => ProcessorCache.Prefetch(_base + offset, bytes);

    /// <summary>The header of a page of any kind, which with its overflow lies below the high water mark.</summary>
    public PageHeader Header(PageId id, out byte* start)
    {
        if (id.Number - PageId.FirstData >= _highWater - PageId.FirstData)
            throw OutOfBounds(id);
        start = _base + ((long)id.Number * _pageSizeBytes);
        PageHeader header = Unsafe.ReadUnaligned<PageHeader>(start);
        if (header.Id != id.Number)
            throw Corrupt(start, $"page {id} has a wrong id: found {header.Id}");
        if (header.Overflow >= _highWater - id.Number)
            throw Corrupt(start, $"page {id} overflows the high water mark {_highWater}: found {header.Overflow} overflow pages");
        return header;
    }

    /// <summary>The leaf page inside the value of an inline bucket.</summary>
    /// <param name="start">The page header.</param>
    /// <param name="bytes">Readable bytes from there on.</param>
    public TreePage InlinePage(byte* start, int bytes)
    {
        if (bytes < PageFormat.HeaderBytes)
            throw Corrupt(start, $"inline bucket is too short for a page: {bytes} bytes");
        Verify(start, bytes);
        PageHeader header = Unsafe.ReadUnaligned<PageHeader>(start);
        if (header.Flags != PageFormat.LeafFlag)
            throw Corrupt(start, $"page of an inline bucket: expected flags {PageFormat.LeafFlag}, found {header.Flags}");
        return Checked(start, bytes, header);
    }

    /// <summary>An exception that names the place of the damage.</summary>
    /// <param name="where">A byte inside the map; other memory gives no offset.</param>
    public CorruptException Corrupt(byte* where, string reason) => Corrupt(IsInMap(where) ? where - _base : -1, reason);

    /// <param name="offset">In the file; -1 if no single place can be named.</param>
    public CorruptException Corrupt(long offset, string reason)
    {
        var damage = new CorruptException(Path, offset, reason);
        _sums?.HasFoundDamage = true;
        _damaged?.Invoke(damage);
        return damage;
    }

    private bool IsInMap(byte* place) => place >= _base && place < _base + Meta.SizeBytes;

    private long BlockOf(byte* place) => (long)((ulong)(place - _base) / BlockSums.BlockBytes);

    private CorruptException OutOfBounds(PageId id) =>
        Corrupt(-1, $"page id out of bounds: expected 2 to {_highWater - 1}, found {id}");

    private TreePage Checked(byte* start, long bytes, PageHeader header)
    {
        if (header.Flags is not (PageFormat.LeafFlag or PageFormat.BranchFlag))
            throw Corrupt(start, $"page kind: expected branch (1) or leaf (2), found flags {header.Flags}");
        if (PageFormat.HeaderBytes + ((long)header.Count * PageFormat.ElementBytes) > bytes)
            throw Corrupt(start, $"{header.Count} elements do not fit into a page of {bytes} bytes");
        if (header.Count == 0 && header.Flags == PageFormat.BranchFlag)
            throw Corrupt(start, "branch page without children");
        return new TreePage(this, start, bytes, header);
    }
}
