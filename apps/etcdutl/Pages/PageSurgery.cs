using Etcd.Bolt.Format;
using Etcd.Restoring.Offline;

namespace Etcdutl.Pages;

/// <summary>Changes single pages of a copy of a database, as bbolt's <c>surgery</c> does, to the byte.</summary>
internal static class PageSurgery
{
    /// <summary>Writes a page a second time, under another id.</summary>
    public static void CopyPage(PageFile file, ulong from, ulong to)
    {
        RawPage page = file.Read(from);
        page.Id = to;
        file.Write(page);
    }

    /// <summary>Makes the state before the last commit the newest one.</summary>
    /// <exception cref="OfflineException">There is none: its meta page is damaged.</exception>
    public static void RevertMeta(PageFile file)
    {
        RawMeta[] metas = [new(file.ReadMetaPage(0, file.PageSizeBytes)), new(file.ReadMetaPage(1, file.PageSizeBytes))];
        int newest = metas[0].TransactionId < metas[1].TransactionId ? 1 : 0;
        if (metas[1 - newest].Fault is { } fault)
            throw new OfflineException($"meta page {1 - newest} has no older state: {fault}");
        CopyPage(file, (ulong)(1 - newest), (ulong)newest);
    }

    /// <summary>The next server finds out itself which pages are free.</summary>
    public static void AbandonFreelist(PageFile file)
    {
        for (ulong slot = 0; slot <= 1; slot++)
        {
            RawPage page = file.Read(slot);
            var meta = new RawMeta(page.Bytes) { Freelist = PageId.NoFreelist.Number };
            meta.Checksum = meta.RightChecksum;
            file.Write(page);
        }
    }

    /// <summary>Takes elements out of a branch or a leaf.</summary>
    /// <param name="file">A copy.</param>
    /// <param name="id">The page.</param>
    /// <param name="start">The first one that goes.</param>
    /// <param name="end">The first one after them that stays; −1: none stays.</param>
    /// <returns>Whether pages are left that neither the tree nor the free list has.</returns>
    /// <exception cref="OfflineException">There are no such elements.</exception>
    public static bool ClearElements(PageFile file, ulong id, int start, int end)
    {
        RawPage page = file.Read(id);
        if (!page.IsLeaf && !page.IsBranch)
            throw new OfflineException($"can't clear elements in \"{page.Kind}\" page");
        int count = page.Count;
        if (count == 0)
            return false;
        if (start < 0 || start >= count)
            throw new OfflineException($"the start index ({start}) is out of range [0, {count})");
        if (end > count || end < -1)
            throw new OfflineException($"the end index ({end}) is out of range [0, {count}]");
        if (start > end && end != -1)
            throw new OfflineException($"the start index ({start}) is bigger than the end index ({end})");
        if (start == end)
            throw new OfflineException($"invalid: the start index ({start}) is equal to the end index ({end})");

        uint overflow = page.Overflow;
        RawItem[] items = [.. page.Items];
        int used;
        if (end == count || end == -1)
        {
            used = PageFormat.HeaderBytes + items[..start].Sum(static item => PageFormat.ElementBytes + item.Key.Length + item.Value.Length);
            page.Count = (ushort)start;
        }
        else
        {
            used = page.Replace([.. items[..start], .. items[end..]]);
        }
        page.Overflow = (uint)((used - 1) / file.PageSizeBytes);
        file.Write(page);
        return page.Overflow != overflow || page.IsBranch;
    }
}
