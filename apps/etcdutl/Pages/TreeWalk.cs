using Etcd.Bolt.Format;
using Etcd.Restoring.Offline;

namespace Etcdutl.Pages;

/// <summary>Goes through the pages of one tree, parents first.</summary>
internal static class TreeWalk
{
    /// <param name="file">Holds them.</param>
    /// <param name="root">The first page.</param>
    /// <param name="cannotRead">Gets pages that are not there, with the ids that lead to them; their children are left out.</param>
    /// <returns>Each page with the ids from the root to it.</returns>
    public static IEnumerable<(RawPage Page, ulong[] Path)> PagesOf(PageFile file, ulong root, Action<ulong[], OfflineException>? cannotRead = null)
    {
        var waiting = new Stack<ulong[]>([[root]]);
        while (waiting.TryPop(out ulong[]? path))
        {
            RawPage page;
            try
            {
                page = file.Read(path[^1]);
            }
            catch (OfflineException missing) when (cannotRead is not null)
            {
                cannotRead(path, missing);
                continue;
            }
            yield return (page, path);
            // A damaged branch may lead back to itself.
            if (!page.IsBranch || path.Length > PageFormat.MaxDepth)
                continue;
            foreach (RawItem item in page.Items.Reverse())
            {
                if (!path.Contains(item.Child))
                    waiting.Push([.. path, item.Child]);
            }
        }
    }

    /// <summary>The buckets directly in a tree.</summary>
    public static IEnumerable<(ReadOnlyMemory<byte> Name, ulong Root, RawPage? Inline)> BucketsOf(PageFile file, ulong root) =>
        PagesOf(file, root).Where(static found => found.Page.IsLeaf).SelectMany(static found => found.Page.Items.Where(static item => item.IsBucket).Select(item =>
        {
            (ulong first, _, RawPage? inline) = found.Page.Bucket(item);
            return (item.Key, first, inline);
        }));
}
