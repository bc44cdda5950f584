using Etcd.Bolt.Format;
using Etcd.Bolt.Tree;

namespace Etcd.Bolt.Packing;

/// <summary>Has the open write transaction write some leaves anew. A touched leaf is written with the commit, at the lowest free place.</summary>
internal static class LeafMover
{
    /// <returns>Pages that will be written elsewhere, branches not counted.</returns>
    public static int Run(WriteTree tree, in PackingTask task, ulong limit)
    {
        Node branch = tree.TouchRoot();
        if (branch.IsLeaf)
            return 1;
        var key = new SearchKey(task.Key);
        int first;
        for (int depth = 0; ; depth++)
        {
            tree.RequireDepth(depth);
            first = task.Key.Length == 0 ? 0 : branch.FindChild(key);
            if (tree.IsLeafAt(branch, first))
                break;
            branch = tree.TouchChild(branch, first);
        }
        int leaves = Math.Min(task.Leaves, branch.Count - first);
        return task.FillsUp ? FillUp(tree, branch, first, leaves) : Move(tree, branch, first, leaves, limit);
    }

    private static int Move(WriteTree tree, Node branch, int first, int leaves, ulong limit)
    {
        int moved = 0;
        for (int i = first; i < first + leaves; i++)
        {
            PageId id = branch[i].Child;
            if (branch.ChildAt(i) is not null || id.Number < limit)
                continue;
            long pages = tree.Plan.Base.Page(id).Overflow + 1L;
            if (!tree.Plan.TryPromise(pages, before: id))
                continue;
            tree.TouchChild(branch, i);
            moved += (int)pages;
        }
        return moved;
    }

    private static int FillUp(WriteTree tree, Node branch, int first, int leaves)
    {
        long pages = 0;
        for (int i = first; i < first + leaves; i++)
            pages += (branch.ChildAt(i)?.Overflow ?? tree.Plan.Base.Page(branch[i].Child).Overflow) + 1L;
        if (!tree.Plan.TryPromise(pages, before: null))
            return 0; // An open reader may hold what earlier moves gave up.
        for (int i = first; i < first + leaves; i++)
            tree.TouchChild(branch, i);
        tree.FillPercent = PackingSurvey.FillPercent;
        tree.MergeChildren(branch, first, leaves);
        return (int)pages;
    }
}
