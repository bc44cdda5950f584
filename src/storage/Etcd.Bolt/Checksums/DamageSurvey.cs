using Etcd.Bolt.Format;
using Etcd.Bolt.Pages;

namespace Etcd.Bolt.Checksums;

/// <summary>Finds the records of one top-level bucket that lie in damaged blocks, and makes sure that nothing else is damaged.</summary>
internal sealed unsafe class DamageSurvey(DatabaseView view, BlockSums sums)
{
    /// <summary>More is not an accident of a few sectors.</summary>
    private const int MostRecords = 1000;

    public List<(byte[] Key, byte[] Value, int SoundBytes)> Records { get; } = [];

    public List<long> Blocks { get; } = [];

    /// <exception cref="Foundation.CorruptException">The damage is in another bucket, or in the structure of the tree.</exception>
    public void Run(ReadOnlySpan<byte> bucket) => Walk(view.Page(view.Meta.Root), bucket);

    // Pages that match their checksums form no cycle.
    private void Walk(TreePage page, ReadOnlySpan<byte> bucket)
    {
        for (int i = 0; i < page.Count; i++)
        {
            if (!page.IsLeaf)
                Walk(view.Page(page[i].Child), bucket);
            else if (page.IsBucketAt(i) && BucketValue.Read(view, page[i]) is { IsInline: false, Root: var root })
                Enter(root, page[i].Key, bucket);
        }
    }

    private void Enter(PageId root, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bucket)
    {
        if (name.SequenceEqual(bucket))
            Survey(root, from: default, before: default);
        else
            Walk(view.Page(root), bucket: default);
    }

    private void Survey(PageId id, ReadOnlySpan<byte> from, ReadOnlySpan<byte> before)
    {
        TreePage page = view.UnverifiedPage(id);
        if (page.IsLeaf)
        {
            SurveyLeaf(id, page, from, before);
            return;
        }
        page = view.Page(id);
        for (int i = 0; i < page.Count; i++)
            Survey(page[i].Child, page[i].Key, i + 1 < page.Count ? page[i + 1].Key : before);
    }

    private void SurveyLeaf(PageId id, TreePage page, ReadOnlySpan<byte> from, ReadOnlySpan<byte> before)
    {
        byte* file = view.Mapping.Pointer, start = file + ((long)id.Number * view.Meta.PageSizeBytes);
        long first = BlockOf(start), last = BlockOf(start + ((page.Overflow + 1L) * view.Meta.PageSizeBytes) - 1);
        List<long> damaged = [];
        for (long block = first; (block = sums.FindMismatch(file, block, last)) >= 0; block++)
            damaged.Add(block);
        if (damaged.Count == 0)
            return;
        // The records follow the list of their places without gaps, which confirms all of the list but the length of the last record.
        byte* next = start + PageFormat.HeaderBytes + (page.Count * PageFormat.ElementBytes);
        bool isListHit = damaged[0] <= BlockOf(next - 1);
        // An older version of the page is sound in itself, and differs in the list and elsewhere.
        if (page.Count == 0 || (isListHit && damaged.Count > 1) || page[0].Key.SequenceCompareTo(from) < 0
            || (!before.IsEmpty && page[page.Count - 1].Key.SequenceCompareTo(before) >= 0))
            throw view.Mismatch(damaged[0]);
        page.RequireOrder();
        for (int i = 0; i < page.Count; i++)
        {
            Element record = page[i];
            if (record.Data != next || record.IsBucket || Records.Count > MostRecords)
                throw view.Mismatch(damaged[0]);
            next += record.KeyBytes + (long)record.ValueBytes;
            (long low, long high) = (BlockOf(record.Data), BlockOf(next - 1));
            int hit = damaged.FindIndex(block => block >= low && block <= high);
            if (hit < 0 && !(isListHit && i == page.Count - 1))
                continue;
            long soundBytes = hit < 0 ? record.ValueBytes : file + (damaged[hit] * BlockSums.BlockBytes) - (record.Data + record.KeyBytes);
            Records.Add((record.Key.ToArray(), record.Value.ToArray(), (int)Math.Max(soundBytes, 0)));
        }
        Blocks.AddRange(damaged);
    }

    private long BlockOf(byte* place) => (place - view.Mapping.Pointer) / BlockSums.BlockBytes;
}
