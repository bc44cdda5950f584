using Etcd.Foundation.Threading;

namespace Etcd.Store.Mvcc.Index;

/// <summary>A published state of the key index with the store's revisions at that moment.</summary>
/// <remarks>Readers pin it for as long as they look at its pages, which must be short: pages that later batches replaced stay in
/// memory until then. Pinning is one interlocked operation and never waits.</remarks>
internal sealed class IndexSnapshot
{
    private readonly IndexView _view;
    private PinCount _pins = new();

    internal IndexSnapshot(in IndexView view, long currentRevision, long compactedRevision)
    {
        _view = view;
        CurrentRevision = currentRevision;
        CompactedRevision = compactedRevision;
    }

    public ref readonly IndexView View => ref _view;

    /// <summary>Revision of the last write that is in it.</summary>
    public long CurrentRevision { get; }

    /// <summary>-1 before the first compaction.</summary>
    public long CompactedRevision { get; }

    /// <summary>The last batch of the <see cref="PageArena"/> that is in it.</summary>
    internal long Batch { get; init; }

    /// <summary>What later batches replaced and no newer snapshot can reach.</summary>
    internal RetiredItems Retired { get; } = new();

    internal bool IsUnpinned => _pins.IsZero;

    /// <returns>False if it is not current any more and nobody holds it: take the current one instead.</returns>
    public bool TryPin() => _pins.TryPin();

    public void Unpin() => _pins.Unpin();
}

/// <summary>Ids that a batch no longer uses but published snapshots may.</summary>
internal sealed class RetiredItems
{
    public List<int> Pages { get; } = [];

    public List<int> Histories { get; } = [];

    public List<int> LongKeys { get; } = [];
}
