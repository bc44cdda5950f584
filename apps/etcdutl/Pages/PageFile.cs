using Etcd.Bolt.Format;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;

namespace Etcdutl.Pages;

/// <summary>A database file page by page, sound or damaged. Takes no lock and trusts nothing but the page size.</summary>
internal sealed class PageFile : IDisposable
{
    private readonly IFile _file;

    private PageFile(IFile file) => _file = file;

    public int PageSizeBytes { get; private set; }

    /// <summary>The state of the last commit whose meta page is whole.</summary>
    public RawMeta Meta { get; private set; }

    /// <summary>Page that <see cref="Meta"/> is in.</summary>
    public int MetaSlot { get; private set; }

    /// <summary>Opens a file that exists.</summary>
    /// <exception cref="OfflineException">Neither meta page is one.</exception>
    public static PageFile Open(IFileSystem files, string path, bool isForChanges = false)
    {
        var pages = new PageFile(files.OpenFile(path, isForChanges ? FileOpenMode.ReadWrite : FileOpenMode.Read));
        try
        {
            pages.FindMeta();
            return pages;
        }
        catch
        {
            pages.Dispose();
            throw;
        }
    }

    /// <summary>Opens a file whose meta pages may both be damaged: only those can be read then.</summary>
    public static PageFile OpenUnchecked(IFileSystem files, string path, bool isForChanges = false)
    {
        try
        {
            return Open(files, path, isForChanges);
        }
        catch (OfflineException)
        {
            var pages = new PageFile(files.OpenFile(path, isForChanges ? FileOpenMode.ReadWrite : FileOpenMode.Read));
            uint said = new RawMeta(pages.ReadMetaPage(0, 0)).PageSizeBytes;
            pages.PageSizeBytes = said is >= PageFormat.MinPageSizeBytes and <= PageFormat.MaxPageSizeBytes ? (int)said : Environment.SystemPageSize;
            return pages;
        }
    }

    /// <summary>The first bytes of a meta page.</summary>
    /// <exception cref="OfflineException">The file ends before it.</exception>
    public byte[] ReadMetaPage(int slot, long pageSizeBytes)
    {
        byte[] page = new byte[PageFormat.MinPageSizeBytes];
        return _file.Read(slot * pageSizeBytes, page) == page.Length ? page : throw new OfflineException("EOF");
    }

    public void WriteMetaPage(int slot, long pageSizeBytes, ReadOnlySpan<byte> page) => _file.Write(slot * pageSizeBytes, page);

    /// <summary>The bytes of one page alone.</summary>
    /// <exception cref="OfflineException">The file ends before it.</exception>
    public byte[] ReadBytes(ulong id, int pages = 1)
    {
        byte[] bytes = new byte[(long)pages * PageSizeBytes];
        bool isInFile = id < (ulong)(_file.Length / PageSizeBytes);
        return isInFile && _file.Read((long)id * PageSizeBytes, bytes) == bytes.Length ? bytes : throw new OfflineException("EOF");
    }

    /// <summary>A page with its overflow.</summary>
    /// <exception cref="OfflineException">What is there is another page, or none.</exception>
    public RawPage Read(ulong id)
    {
        var page = new RawPage(ReadBytes(id), _file.Path, (long)id * PageSizeBytes);
        if (page.Id != id)
            throw new OfflineException($"error: invalid value due to unexpected Page id: {page.Id} != {id}");
        if (page.Overflow == 0)
            return page;
        if (page.Overflow >= Meta.HighWater - 3) // Two meta pages and this one.
            throw new OfflineException($"error: invalid value, Page claims to have {page.Overflow} overflow pages (>=hwm={Meta.HighWater}). Interrupting to avoid risky OOM");
        return new RawPage(ReadBytes(id, checked((int)page.Overflow + 1)), _file.Path, (long)id * PageSizeBytes);
    }

    /// <summary>Writes a page where its id says.</summary>
    public void Write(RawPage page) => _file.Write((long)page.Id * PageSizeBytes, page.Bytes.AsSpan(0, ((int)page.Overflow + 1) * PageSizeBytes));

    public void Sync() => _file.Sync();

    public void Dispose() => _file.Dispose();

    private void FindMeta()
    {
        RawMeta? first = TryMeta(0);
        PageSizeBytes = first is { } found ? (int)found.PageSizeBytes : 0;
        // The page size is in the meta pages alone. Without the first, the second is where its own size puts it.
        for (int size = PageFormat.MinPageSizeBytes; PageSizeBytes == 0 && size <= PageFormat.MaxPageSizeBytes; size *= 2)
        {
            if (TryMeta(size) is { } meta && meta.PageSizeBytes == size)
                PageSizeBytes = size;
        }
        if (PageSizeBytes == 0)
            throw new OfflineException("the Meta Page has wrong (unexpected) magic", "the file is not a database of etcd, or both its meta pages are damaged; `etcdutl bbolt surgery meta validate` tells more");
        RawMeta? second = TryMeta(PageSizeBytes);
        MetaSlot = first is null || second?.TransactionId > first.Value.TransactionId ? 1 : 0;
        Meta = MetaSlot == 0 ? first!.Value : second!.Value;
    }

    private RawMeta? TryMeta(long offset)
    {
        byte[] page = new byte[PageFormat.MinPageSizeBytes];
        var meta = new RawMeta(page);
        return _file.Read(offset, page) == page.Length && meta.Fault is null ? meta : null;
    }
}
