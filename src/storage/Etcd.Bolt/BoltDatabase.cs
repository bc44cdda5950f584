using Etcd.Bolt.Audit;
using Etcd.Bolt.Checksums;
using Etcd.Bolt.Pages;
using Etcd.Foundation.FailPoints;
using Etcd.Foundation.Files;

namespace Etcd.Bolt;

/// <summary>One database file in bbolt's format: a tree of buckets with sorted keys, read through a memory map by any
/// number of transactions beside one that writes.</summary>
public sealed class BoltDatabase : IDisposable
{
    private readonly IFileSystem _files;
    private readonly DatabaseFile _file;
    private readonly BoltOptions _options;
    private readonly Views _views;
    private readonly DatabaseWriter? _writer;
    private readonly ChecksumFile? _checksums;
    private int _isClosed;

    private BoltDatabase(IFileSystem files, DatabaseFile file, BoltOptions options, KnownPages? known)
    {
        _files = files;
        _file = file;
        _options = options;
        if (known?.TransactionId != file.Meta.TransactionId || known.Checksums?.Path != options.ChecksumPath)
            known = null;
        _checksums = known?.Checksums ?? (options.ChecksumPath is { } path ? new ChecksumFile(files, path) : null);
        _checksums?.IsHeldBack = options.IsCopy;
        Checksums = _checksums is null ? null : new BoltChecksums(this, file.File, _checksums);
        var view = new DatabaseView(file.Map(file.Meta.SizeBytes), file.Meta, file.Path, _checksums?.Sums, options.Damaged);
        _views = new Views(view);
        try
        {
            if (known is null)
                _checksums?.Load(view.Mapping, file.Meta);
            _writer = options.ReadOnly ? null : new DatabaseWriter(file, _views, _checksums, known?.Unused, options);
        }
        catch
        {
            _views.Close();
            throw;
        }
    }

    /// <summary>Opens the file, creating it if it is missing or empty, and waits for its lock.</summary>
    /// <param name="files">The disk.</param>
    /// <param name="path">The file; its directory must exist.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <param name="cancellation">Ends the wait for the lock.</param>
    /// <exception cref="Foundation.CorruptException"><c>invalid database</c>, <c>version mismatch</c>, <c>checksum error</c>,
    /// <c>file size too small</c>, or a damaged tree.</exception>
    /// <exception cref="BoltException">The lock was not given up in time.</exception>
    public static BoltDatabase Open(IFileSystem files, string path, BoltOptions? options = null, CancellationToken cancellation = default)
        => Open(files, path, options ?? new BoltOptions(), known: null, cancellation);

    /// <summary>As the other overload, but does not read the whole file for what is known of its free pages and its checksums.</summary>
    public static BoltDatabase Open(
        IFileSystem files, string path, BoltOptions options, KnownPages? known, CancellationToken cancellation)
    {
        options.Validate();
        DatabaseFile file = DatabaseFile.Open(files, path, options, cancellation);
        try
        {
            return new BoltDatabase(files, file, options, known);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public string Path => _file.Path;

    /// <summary>Null without <see cref="BoltOptions.ChecksumPath"/>.</summary>
    public BoltChecksums? Checksums { get; }

    public int PageSizeBytes => _file.Meta.PageSizeBytes;

    /// <summary>High water mark times page size, as of the last commit; also when the database is closed.</summary>
    public long SizeBytes => _views.Last.Meta.SizeBytes;

    /// <summary><see cref="SizeBytes"/> without the free pages, at the cost of two reads.</summary>
    public long InUseBytes => SizeBytes - ((_writer?.FreePageCount ?? 0) * PageSizeBytes);

    /// <summary>Pages given up that an open read transaction may still see: part of <see cref="InUseBytes"/>.</summary>
    public long PendingBytes => (_writer?.PendingPageCount ?? 0) * PageSizeBytes;

    /// <summary>Part of <see cref="PendingBytes"/> that the last write transaction could not free, because a read transaction was open.</summary>
    public long PinnedBytes => (_writer?.PinnedPageCount ?? 0) * PageSizeBytes;

    public BoltStatistics Statistics
    {
        get
        {
            Format.Meta meta = _views.Last.Meta;
            long free = _writer?.FreePageCount ?? 0;
            return new BoltStatistics(
                meta.SizeBytes,
                meta.SizeBytes - (free * meta.PageSizeBytes),
                free,
                _writer?.PendingPageCount ?? 0,
                _views.OpenReaders,
                meta.TransactionId);
        }
    }

    /// <summary>Reports the failure after which every write fails with <see cref="BoltError.DatabasePoisoned"/>.</summary>
    /// <param name="report">Runs on the failing thread, before the failure is thrown. It must not use the database.</param>
    public void OnPoisoned(Action<Exception> report) => _writer?.Poisoned += report;

    /// <summary>Starts reading the state of the last commit. Any thread; never waits for the writer.</summary>
    public BoltReadTransaction BeginRead() => new(_views.Enter());

    /// <summary>Starts the write transaction; waits while another one is open. Not bound to a thread.</summary>
    /// <exception cref="BoltException">The database is read-only, closed, or refuses writes after a failed sync.</exception>
    public BoltWriteTransaction BeginWrite()
    {
        Writer.Begin();
        return new BoltWriteTransaction(Writer);
    }

    /// <summary>Gives the part of the file after the last page back to the file system, as far as no open read transaction sees it.</summary>
    /// <remarks>It does nothing on Windows, where a mapped file cannot shrink.</remarks>
    /// <param name="maxBytes">At once. While a file system discards blocks, syncs of all its files may wait.</param>
    /// <returns>True if there is more to cut.</returns>
    /// <exception cref="IOException">The disk refuses; nothing is lost.</exception>
    public bool CutFile(long maxBytes = long.MaxValue)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxBytes);
        return _writer?.CutFile(maxBytes) ?? false;
    }

    /// <summary>Audits the whole file: every page is reachable exactly once or free, ids, kinds and key order are right.</summary>
    /// <returns>One sentence per fault; empty if the file is sound. Waits for an open write transaction and keeps others out.</returns>
    public IReadOnlyList<string> Check(CancellationToken cancellation = default)
    {
        if (_writer is not null)
            return _writer.Between(view => new Auditor(view, _writer.Freelist, cancellation).Run());
        using BoltReadTransaction read = BeginRead();
        return new Auditor(read.View, null, cancellation).Run();
    }

    /// <summary>Copies every bucket, in order, into a new tightly packed file, which is complete and synced on return.</summary>
    /// <param name="path">A file that does not exist yet or is empty.</param>
    /// <param name="fillPercent">How full pages become, 0.1 to 1.</param>
    /// <param name="recordsPerCommit">Bounds the memory that the copy needs.</param>
    /// <param name="cancellation">Ends the copy; the caller deletes what there is of it.</param>
    public void CompactTo(string path, double fillPercent = 0.9, int recordsPerCommit = 10_000, CancellationToken cancellation = default)
    {
        using BoltReadTransaction source = BeginRead();
        _ = FreePages.Reachable(source.View); // No page is used twice, so no bucket contains itself.
        using BoltDatabase target = OpenCopy(path, checksumPath: null, cancellation);
        new Compaction(source, target, fillPercent, recordsPerCommit, cancellation) { StartsSyncs = true }.Run();
        target._file.File.Sync();
    }

    /// <summary>As <see cref="CompactTo"/>, in steps between which this database is written.</summary>
    /// <param name="path">A file that does not exist yet or is empty.</param>
    /// <param name="growingBucket">A top-level bucket without buckets in it, which only grows at its end until the copy is done.</param>
    public BoltRewrite BeginRewrite(string path, ReadOnlySpan<byte> growingBucket) =>
        new(OpenCopy(path, _options.ChecksumPath, CancellationToken.None), growingBucket.ToArray(), _options.NoSync);

    /// <summary>Starts a copy of the state of the last commit. Waits for an open write transaction.</summary>
    /// <exception cref="BoltException">The database is read-only or closed.</exception>
    public BoltSnapshot BeginSnapshot() => Writer.Between(_ => new BoltSnapshot(BeginRead(), Writer.Freelist.CopyUnused()));

    /// <summary>Overwrites free pages, and those after the last page, with zeros, and syncs. Pages that were given up stay as they are
    /// until a write transaction has begun without a reader that sees them.</summary>
    /// <param name="offset">Where to begin: 0, or what the last call returned.</param>
    /// <param name="maxBytes">Of the file, to look at.</param>
    /// <returns>Where to go on; null at the end of the file.</returns>
    /// <exception cref="IOException">The disk refuses.</exception>
    public long? EraseFreePages(long offset, long maxBytes) => Writer.EraseFreePages(offset, maxBytes);

    /// <summary>Whether a read transaction is open on a state before that of a commit.</summary>
    public bool HasReadersBefore(ulong transactionId) => _views.HasReadersBefore(transactionId);

    /// <summary>Waits for the write transaction, then gives up file and lock. Open read transactions stay readable.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) != 0)
            return;
        _writer?.Dispose();
        _views.Close();
        _checksums?.Dispose();
        _file.Dispose();
    }

    internal DatabaseWriter Writer => _writer ?? throw new BoltException(BoltError.DatabaseReadOnly);

    internal IFile File => _file.File;

    internal KnownPages DescribePages() =>
        Writer.Between(view => new KnownPages(view.Meta.TransactionId, Writer.Freelist.CopyUnused(), _checksums));

    /// <summary>Its commits do not sync: half a copy is worth nothing anyway.</summary>
    private BoltDatabase OpenCopy(string path, string? checksumPath, CancellationToken cancellation)
    {
        var options = new BoltOptions
        {
            NoSync = true,
            IsCopy = true,
            ChecksumPath = checksumPath,
            NoFreelistSync = _options.NoFreelistSync,
            PageSizeBytes = PageSizeBytes,
            InitialMapBytes = SizeBytes,
        };
        FailPoint.FailDisk("defragOpenFileError");
        BoltDatabase copy = Open(_files, path, options, cancellation);
        try
        {
            FailPoint.Reach("defragBeforeCopy");
            FailPoint.FailDisk("defragdbFail");
            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }
}
