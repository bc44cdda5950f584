using Etcd.Bolt;

namespace Etcd.Store.Backend;

/// <summary>Finds many records of one view. Asked for them in the order in which they were written, as ranges often do, it walks
/// along the leaves instead of down the tree. Valid while the view is pinned; not thread-safe.</summary>
internal struct RecordFinder(BackendView view)
{
    /// <summary>Ascending revisions in a row after which the cursor is tried. Placing it checks whole pages, which costs as much as ten
    /// look-ups.</summary>
    private const int RunToWalk = 16;

    /// <summary>Enough to keep a disk busy. With pods they are a megabyte, which a sync of the log may have to wait for.</summary>
    public const int PrefetchedRecords = 32;

    private BoltCursor? _cursor;
    private Revision _last;
    // At RunToWalk, the cursor stands at the record that was found last.
    private int _run;

    /// <summary>Whether records are found without reading or verifying their bytes, which is then left to
    /// <see cref="CommittedPages.PartAt"/>. Their lengths are verified.</summary>
    public bool SkipsValues { get; set; }

    /// <summary>Before each of a list of records is looked for: if they come from the disk, asks for a few dozen at a time.</summary>
    /// <param name="next">The one that is looked for next.</param>
    public readonly void Prefetch(ReadOnlySpan<Revision> revisions, int next)
    {
        if (next % PrefetchedRecords == 0 && revisions.Length - next > 1 && _run < RunToWalk && view.Pages.Transaction.ExceedsCache)
            Prefetch(revisions[next..Math.Min(next + PrefetchedRecords, revisions.Length)]);
    }

    /// <returns>False if there is none: it was compacted away.</returns>
    public bool TryFind(Revision revision, out RecordPlace place)
    {
        place = default;
        bool found;
        if (view.TryFindBatch(revision, out int batch))
        {
            RecordLog records = view.Batches[batch].Records;
            found = records.TryFind(revision, out int index);
            if (found)
                place = new RecordPlace(batch, index, records[index].Value.Length);
            return found;
        }
        found = TryFindInPages(revision, out BoltPlace inPage);
        if (!found)
            return false;
        view.Admit(revision);
        place = new RecordPlace(inPage, view.Pages.Format.RecordBytes(inPage.Bytes));
        return true;
    }

    private readonly void Prefetch(ReadOnlySpan<Revision> revisions)
    {
        Span<byte> keys = stackalloc byte[PrefetchedRecords * RevisionKey.Bytes];
        for (int i = 0; i < revisions.Length; i++)
            RevisionKey.Write(keys[(i * RevisionKey.Bytes)..], revisions[i]);
        view.Pages.Records.Prefetch(keys[..(revisions.Length * RevisionKey.Bytes)], RevisionKey.Bytes);
    }

    private bool TryFindInPages(Revision revision, out BoltPlace place)
    {
        ReadOnlySpan<byte> key = RevisionKey.Write(stackalloc byte[RevisionKey.TombstoneBytes], revision);
        bool isWalking = _run == RunToWalk;
        _run = revision.CompareTo(_last) > 0 ? Math.Min(_run + 1, RunToWalk) : 0;
        _last = revision;
        if (_run == RunToWalk)
        {
            _cursor ??= view.Pages.Records.Cursor();
            isWalking &= _cursor.SkipsRecords == SkipsValues;
            (_cursor.ExpectsCached, _cursor.SkipsRecords) = (true, SkipsValues);
            if ((isWalking ? _cursor.Next() : _cursor.Seek(key)) && _cursor.Key.SequenceEqual(key))
            {
                place = _cursor.Place;
                return true;
            }
            _run = 0;
        }
        return SkipsValues ? view.Pages.Records.TryGetUnverifiedPlace(key, out place) : view.Pages.Records.TryGetPlace(key, out place);
    }
}
