using Etcd.Bolt;

namespace Etcd.Store.Backend;

/// <summary>Finds many records of one view. Asked for them in the order in which they were written, as ranges often do, it walks
/// along the leaves instead of down the tree. Valid while the view is pinned; not thread-safe.</summary>
internal struct RecordFinder(BackendView view)
{
    /// <summary>Ascending revisions in a row after which the cursor is tried. Placing it checks whole pages, which costs as much as ten
    /// look-ups.</summary>
    private const int RunToWalk = 16;

    private BoltCursor? _cursor;
    private Revision _last;
    // At RunToWalk, the cursor stands at the record that was found last.
    private int _run;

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

    private bool TryFindInPages(Revision revision, out BoltPlace place)
    {
        ReadOnlySpan<byte> key = RevisionKey.Write(stackalloc byte[RevisionKey.TombstoneBytes], revision);
        bool isWalking = _run == RunToWalk;
        _run = revision.CompareTo(_last) > 0 ? Math.Min(_run + 1, RunToWalk) : 0;
        _last = revision;
        if (_run == RunToWalk)
        {
            _cursor ??= view.Pages.Records.Cursor();
            if ((isWalking ? _cursor.Next() : _cursor.Seek(key)) && _cursor.Key.SequenceEqual(key))
            {
                place = _cursor.Place;
                return true;
            }
            _run = 0;
        }
        return view.Pages.Records.TryGetPlace(key, out place);
    }
}
