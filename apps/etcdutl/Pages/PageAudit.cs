using Etcd.Bolt.Format;
using Etcd.Foundation;
using Etcd.Restoring.Offline;

namespace Etcdutl.Pages;

/// <summary>bbolt's <c>check</c>, with its words: every page is reachable exactly once or free, kinds and the order of keys are right.</summary>
/// <remarks>Differs from Go's in one thing: a page that cannot be read is a fault like others, and the check goes on after it.</remarks>
/// <param name="file">The database.</param>
/// <param name="fault">Gets each fault.</param>
internal sealed class PageAudit(PageFile file, Action<string> fault)
{
    private readonly HashSet<ulong> _free = [], _reachable = [0, 1];
    private readonly SortedDictionary<ulong, int> _lonelyBranches = [];

    /// <summary>Checks the whole file.</summary>
    public void Run()
    {
        ReadFreelist();
        CheckBucket(file.Meta.Root);
        for (ulong id = 0; file.Meta.HasFreelist && id < file.Meta.HighWater; id++)
        {
            if (!_reachable.Contains(id) && !_free.Contains(id))
                fault($"page {id}: unreachable unfreed");
        }
        Finish();
    }

    /// <summary>Checks what is below one page.</summary>
    public void Run(ulong fromPage)
    {
        ReadFreelist();
        if (fromPage < PageId.FirstData || fromPage >= file.Meta.HighWater)
        {
            fault($"page ID ({fromPage}) out of range [{PageId.FirstData}, {file.Meta.HighWater})");
            return;
        }
        CheckBucket(fromPage);
        Finish();
    }

    /// <summary>Pages that no bucket leads to, for a file that does not store the list.</summary>
    public static HashSet<ulong> FreePagesOf(PageFile file)
    {
        var audit = new PageAudit(file, static _ => { });
        audit.ReadFreelist();
        if (file.Meta.HasFreelist)
            return audit._free;
        audit.CheckBucket(file.Meta.Root);
        return [.. Enumerable.Range((int)PageId.FirstData, (int)(file.Meta.HighWater - PageId.FirstData)).Select(static id => (ulong)id).Where(id => !audit._reachable.Contains(id))];
    }

    private void Finish()
    {
        foreach ((ulong id, int count) in _lonelyBranches)
            fault($"page {id}: branch page has fewer than 2 elements: {count}");
    }

    private void ReadFreelist()
    {
        if (!file.Meta.HasFreelist)
            return;
        try
        {
            RawPage list = file.Read(file.Meta.Freelist);
            foreach (ulong id in list.FreeIds())
            {
                if (!_free.Add(id))
                    fault($"page {id}: already freed");
            }
            for (ulong id = list.Id; id <= list.Id + list.Overflow; id++)
                _reachable.Add(id);
        }
        catch (Exception damage) when (damage is OfflineException or CorruptException)
        {
            fault($"page {file.Meta.Freelist}: {damage.Message}");
        }
    }

    private void CheckBucket(ulong root)
    {
        var waiting = new Stack<ulong>([root]);
        while (waiting.TryPop(out ulong bucket))
        {
            List<ulong> inside = [];
            try
            {
                foreach ((RawPage page, ulong[] path) in TreeWalk.PagesOf(file, bucket, (path, missing) => fault($"page {path[^1]}: {missing.Message} (stack: {Show(path)})")))
                {
                    // What is below a page that was seen before was checked then.
                    if (Reach(page, path) && page.IsLeaf)
                        inside.AddRange(page.Items.Where(static item => item.IsBucket).Select(item => page.Bucket(item).Root).Where(static first => first != 0));
                }
                CheckKeys(bucket, null, null, []);
            }
            catch (CorruptException damage)
            {
                fault(damage.Message);
            }
            foreach (ulong child in inside.AsEnumerable().Reverse())
                waiting.Push(child);
        }
    }

    private bool Reach(RawPage page, ulong[] path)
    {
        if (page.Id > file.Meta.HighWater)
            fault($"page {page.Id}: out of bounds: {file.Meta.HighWater} (stack: {Show(path)})");
        bool isNew = true;
        for (ulong id = page.Id; id <= page.Id + page.Overflow; id++)
        {
            if (_reachable.Add(id))
                continue;
            fault($"page {id}: multiple references (stack: {Show(path)})");
            isNew = false;
        }
        if (_free.Contains(page.Id))
            fault($"page {page.Id}: reachable freed");
        else if (!page.IsBranch && !page.IsLeaf)
            fault($"page {page.Id}: invalid type: {page.Kind} (stack: {Show(path)})");
        if (page is { IsBranch: true, Count: < 2 })
            _lonelyBranches[page.Id] = page.Count;
        return isNew;
    }

    /// <summary>Keys ascend, and those below a branch element lie between it and the next one.</summary>
    /// <returns>The greatest key below the page; null if there is none.</returns>
    private byte[]? CheckKeys(ulong id, byte[]? least, byte[]? end, ulong[] above)
    {
        ulong[] path = [.. above, id];
        RawPage page;
        try
        {
            page = file.Read(id);
        }
        catch (OfflineException)
        {
            return null; // Reported when it was looked for.
        }
        if (page is { IsBranch: false, IsLeaf: false })
        {
            fault($"unexpected page type (flags: {page.Flags:x}) for pgId:{id}");
            return null;
        }
        RawItem[] items = [.. page.Items];
        byte[]? previous = least, greatest = null;
        for (int i = 0; i < items.Length; i++)
        {
            byte[] key = items[i].Key.ToArray();
            CheckOrder(page.IsLeaf ? id : items[i].Child, page.Kind, i, key, previous, end, path);
            if (page.IsLeaf)
                greatest = key;
            else if (!path.Contains(items[i].Child) && path.Length <= PageFormat.MaxDepth)
                greatest = CheckKeys(items[i].Child, key, i + 1 < items.Length ? items[i + 1].Key.ToArray() : end, path);
            previous = greatest;
        }
        return greatest;
    }

    private void CheckOrder(ulong id, string kind, int index, byte[] key, byte[]? previous, byte[]? end, ulong[] path)
    {
        string what = $"key[{index}]=(hex){ByteFormat.Auto(key)} on {kind} page({id}) needs to be ", before = ByteFormat.Auto(previous ?? []);
        int order = (previous ?? []).AsSpan().SequenceCompareTo(key);
        if (index == 0 && previous is not null && order > 0)
            fault($"the first {what}>= the key in the ancestor ({before}). Stack: {Show(path)}");
        if (index > 0 && order >= 0)
            fault($"{what}> (found {(order > 0 ? '<' : '=')}) than previous element (hex){before}. Stack: {Show(path)}");
        if (end is not null && key.AsSpan().SequenceCompareTo(end) >= 0)
            fault($"{what}< than key of the next element in ancestor (hex){before}. Pages stack: {Show(path)}");
    }

    private static string Show(ulong[] path) => $"[{string.Join(' ', path)}]";
}
