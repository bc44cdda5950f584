using System.Diagnostics;
using Etcd.Bolt.Checksums;
using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;
using Etcd.Bolt.Tree;
using Etcd.Foundation.FailPoints;

namespace Etcd.Bolt;

/// <summary>The side of an open database that changes the file: hands out the one write transaction and commits it.</summary>
/// <remarks>
/// Order of a commit: merge, split and place pages; make the file long enough; write data pages; sync; write and sync their
/// checksums; write the meta page; sync. Up to the first sync nothing that the old meta page refers to has been touched, so a failure
/// leaves the old state
/// and the database goes on. From then on a failure leaves the disk in a state that only a reopen can tell: the database
/// refuses further writes.
/// </remarks>
internal sealed unsafe class DatabaseWriter : IDisposable
{
    private readonly DatabaseFile _file;
    private readonly Views _views;
    private readonly BoltOptions _options;
    private readonly ChecksumFile? _checksums;
    private readonly Freelist _freelist;
    private readonly PageWriter _pageWriter;
    private readonly SemaphoreSlim _turn = new(1, 1);
    // Of the commit before the last one, whose meta page is still in the file; unknown before the first commit.
    private ulong? _lastHighWater;
    private bool _isPoisoned;
    private bool _isClosed;
    private long _freePages;
    private long _pendingPages;
    private long _pinnedPages;

    public DatabaseWriter(DatabaseFile file, Views views, ChecksumFile? checksums, PageBitmap? unused, BoltOptions options)
    {
        _checksums = checksums;
        _file = file;
        _views = views;
        _options = options;
        _freelist = FreePages.Load(views.Current, unused);
        _pageWriter = new PageWriter(file.File, file.Meta.PageSizeBytes, checksums);
        Plan = new PagePlan(_freelist);
        NoteCounts();
    }

    public PagePlan Plan { get; }

    public Arena Arena { get; } = new();

    public Freelist Freelist => _freelist;

    /// <inheritdoc cref="BoltDatabase.OnPoisoned"/>
    public Action<Exception>? Poisoned { get; set; }

    /// <summary>Free pages at the end of the last write transaction. Any thread.</summary>
    public long FreePageCount => Volatile.Read(ref _freePages);

    /// <inheritdoc cref="FreePageCount"/>
    public long PendingPageCount => Volatile.Read(ref _pendingPages);

    /// <summary>Pages that the last write transaction could not free, because a reader was open. Any thread.</summary>
    public long PinnedPageCount => Volatile.Read(ref _pinnedPages);

    /// <summary>Waits for the turn to write.</summary>
    public void Begin()
    {
        Enter();
        try
        {
            if (_isPoisoned)
                throw new BoltException(BoltError.DatabasePoisoned);
            Plan.Begin(_views.Current, _views.OlderReaders());
            Volatile.Write(ref _pinnedPages, _freelist.PendingPages);
        }
        catch
        {
            Leave();
            throw;
        }
    }

    /// <summary>Commits what was done since <see cref="Begin"/>; the turn is over whatever happens.</summary>
    public BoltCommitTimes Commit(BoltWriteBucket root)
    {
        MappedFile? map = null;
        try
        {
            long start = Stopwatch.GetTimestamp();
            root.Balance();
            TimeSpan rebalance = Stopwatch.GetElapsedTime(start);

            long spillStart = Stopwatch.GetTimestamp();
            PageId rootPage = root.SpillRoot();
            TimeSpan spill = Stopwatch.GetElapsedTime(spillStart);

            long writeStart = Stopwatch.GetTimestamp();
            PageId freelistPage = PlaceFreelist();
            Plan.LowerHighWater();
            Meta meta = Plan.Base.Meta with
            {
                Root = rootPage,
                Freelist = freelistPage,
                HighWater = Plan.HighWater,
                TransactionId = Plan.TransactionId,
            };
            map = MapFor(meta);
            _file.Grow(meta.HighWater, map.Length); // Durable with the pages: their sync covers the length.
            FailPoint.FailDisk("lackOfDiskSpace");
            _pageWriter.Write(Plan.Images());
            FailPoint.Reach("beforeSyncDataPages");
            Sync();
            meta = meta with { Tag = SaveChecksums() };
            var next = new DatabaseView(map, meta, _file.Path, _checksums?.Sums, _options.Damaged);
            WriteMeta(meta);
            FailPoint.Reach("beforeSyncMetaPage");
            Sync();
            TimeSpan write = Stopwatch.GetElapsedTime(writeStart);

            _lastHighWater = Plan.Base.Meta.HighWater;
            Plan.Commit();
            _views.Publish(next);
            map = null;
            End();
            Leave();
            return new BoltCommitTimes(rebalance, spill, write);
        }
        catch
        {
            map?.Release();
            Rollback();
            throw;
        }
    }

    /// <summary>Forgets what was done since <see cref="Begin"/> and ends the turn.</summary>
    public void Rollback()
    {
        Plan.Rollback();
        End();
        Leave();
    }

    /// <summary>Makes the file as short as both meta pages and all open readers allow.</summary>
    public bool CutFile(long maxBytes)
    {
        Enter();
        try
        {
            if (_isPoisoned || _lastHighWater is not { } last)
                return false;
            return _file.Cut(Math.Max(Math.Max(last, _views.Current.Meta.HighWater), _views.OlderHighWater()), maxBytes);
        }
        finally
        {
            Leave();
        }
    }

    /// <inheritdoc cref="BoltDatabase.EraseFreePages"/>
    public long? EraseFreePages(long offset, long maxBytes) => Between<long?>(view =>
    {
        if (_isPoisoned)
            throw new BoltException(BoltError.DatabasePoisoned);
        int pageSize = view.Meta.PageSizeBytes;
        long length = _file.File.Length, end = Math.Min(length, offset + maxBytes);
        byte[] page = new byte[pageSize];
        bool hasWritten = false;
        for (; offset < end; offset += pageSize)
        {
            ulong id = (ulong)(offset / pageSize);
            if (id < view.Meta.HighWater && !_freelist.IsFree(id))
                continue;
            // Read first: zeros written into a hole would take space on a disk that is nearly full.
            Span<byte> found = page.AsSpan(0, _file.File.Read(offset, page));
            if (!found.ContainsAnyExcept((byte)0))
                continue;
            found.Clear();
            _file.File.Write(offset, found);
            hasWritten = true;
        }
        if (hasWritten)
            Sync();
        return offset < length ? offset : null;
    });

    /// <summary>Runs something that writes the right content over pages in use, between two write transactions, and syncs.</summary>
    public T WriteInPlace<T>(Func<DatabaseView, T> write) => Between(view =>
    {
        if (_isPoisoned)
            throw new BoltException(BoltError.DatabasePoisoned);
        T result = write(view);
        Sync();
        return result;
    });

    /// <summary>Runs something between two write transactions.</summary>
    public T Between<T>(Func<DatabaseView, T> action)
    {
        Enter();
        try
        {
            return action(_views.Current);
        }
        finally
        {
            Leave();
        }
    }

    public void Dispose()
    {
        _turn.Wait();
        if (!_isClosed)
        {
            _isClosed = true;
            _pageWriter.Dispose();
            Arena.Dispose();
        }
        _turn.Release(); // Whoever waits for a turn gets it and learns that the database is closed.
    }

    private void Enter()
    {
        _turn.Wait();
        if (!_isClosed)
            return;
        _turn.Release();
        throw new BoltException(BoltError.DatabaseNotOpen);
    }

    private void Leave() => _turn.Release();

    private void End()
    {
        Arena.Reset();
        NoteCounts();
    }

    private void NoteCounts()
    {
        Volatile.Write(ref _freePages, _freelist.FreePages);
        Volatile.Write(ref _pendingPages, _freelist.PendingPages);
    }

    /// <summary>Gives the stored free list up and, if lists are to be stored, places the new one.</summary>
    private PageId PlaceFreelist()
    {
        DatabaseView old = Plan.Base;
        if (old.Meta.Freelist != PageId.NoFreelist)
            Plan.GiveUp(old.Meta.Freelist, (uint)(FreePages.StoredListPages(old) - 1));
        if (_options.NoFreelistSync)
            return PageId.NoFreelist;
        // Placing the list takes pages from it, so it can only become shorter than planned.
        long pages = (_freelist.StoredBytes / old.Meta.PageSizeBytes) + 1;
        PageId id = Plan.Take(pages);
        long bytes = pages * old.Meta.PageSizeBytes;
        byte* raw = Arena.Take(bytes);
        var page = new Span<byte>(raw, checked((int)bytes));
        page.Clear();
        Plan.LowerHighWater(); // Pages after the end of the file do not belong in its list.
        _freelist.Store(page, id, (uint)(pages - 1));
        Plan.Add(new PageImage(id, pages, raw));
        return id;
    }

    /// <summary>A share of the current map or, if the state outgrew it, of a new one. Open readers keep the old one.</summary>
    private MappedFile MapFor(Meta meta)
    {
        MappedFile current = Plan.Base.Mapping;
        long needed = meta.SizeBytes + meta.PageSizeBytes;
        return needed <= current.Length ? current.Share() : _file.Map(Math.Max(needed, current.Length + 1));
    }

    /// <returns>The tag for the meta page.</returns>
    private ulong SaveChecksums()
    {
        try
        {
            ulong tag = _checksums?.Write(before: Plan.Base.Meta.Tag, Plan.TransactionId) ?? 0;
            if (!_options.NoSync)
                _checksums?.Sync();
            return tag;
        }
        catch (Exception failure)
        {
            Poison(failure); // The file may name a commit whose sums it lacks.
            throw;
        }
    }

    private void WriteMeta(Meta meta)
    {
        try
        {
            FailPoint.FailDisk("beforeWriteMetaError");
            _file.WriteMeta(meta);
        }
        catch (Exception failure)
        {
            // It may be on the disk whole. Going on would overwrite pages that it refers to.
            Poison(failure);
            throw;
        }
    }

    private void Poison(Exception cause)
    {
        _isPoisoned = true;
        Poisoned?.Invoke(cause);
    }

    private void Sync()
    {
        if (_options.NoSync)
            return;
        try
        {
            _file.File.SyncData();
        }
        catch (Exception failure)
        {
            Poison(failure); // Never retried: the kernel may have dropped the pages and would call the next sync a success.
            throw;
        }
    }
}
