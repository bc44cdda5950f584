using Etcd.Foundation;

namespace Etcd.Store.Backend;

/// <summary>The records of one batch, for answers that are sent before and after its commit. From the commit on they are read from its pages, so
/// that slow clients do not keep batches in memory. Thread-safe.</summary>
/// <remarks>Each view that has the batch holds a reference, and so does each such answer.</remarks>
internal sealed class LastingRecords(RecordLog pending)
{
    private volatile RecordLog? _pending = pending;
    private CommittedPages? _pages;
    private int _references;

    public void AddReference() => Interlocked.Increment(ref _references);

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
            _pages?.Release();
    }

    /// <summary>While the backend's view still has the batch.</summary>
    /// <param name="pages">Have all its records.</param>
    public void MoveTo(CommittedPages pages)
    {
        pages.AddReference();
        _pages = pages;
        _pending = null;
    }

    /// <summary>The record of a put, valid until the caller's <see cref="Release"/>.</summary>
    public RecordInParts Get(Revision revision)
    {
        if (_pending is { } records)
            return records[records.LowerBound(revision)].Value.Span;
        bool isFound = _pages!.TryGetInParts(revision, isTombstone: false, out RecordInParts record);
        Invariant.Holds(isFound, $"revision {revision} is not in the commit that wrote it");
        return record;
    }
}
