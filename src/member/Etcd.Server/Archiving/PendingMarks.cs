using Etcd.Archive.Format;

namespace Etcd.Server.Archiving;

/// <summary>The marks that the chain does not have yet. Every member takes them, also while the store is down, so that whoever writes
/// the entries later knows their times. The archive's thread.</summary>
internal sealed class PendingMarks(ArchiveSource source, TimeProvider clock)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Four hours of a busy cluster.</summary>
    private const int MostMarks = 4 * 3600;

    private readonly LinkedList<(Mark Mark, long TakenAt)> _marks = [];
    private DateTimeOffset _currentAt = DateTimeOffset.MinValue;
    private ulong _lastIndex;

    /// <summary>The oldest one.</summary>
    public Mark? Next => _marks.First?.Value.Mark;

    /// <summary>The timestamp at which <see cref="Next"/> was taken.</summary>
    public long? WaitingSince => _marks.First?.Value.TakenAt;

    /// <summary>The last mark, if the cluster confirmed that nothing newer was committed; else null.</summary>
    public Mark? Current { get; private set; }

    /// <param name="confirms">False at a stop, when the other members may be gone.</param>
    public async Task TakeAsync(bool confirms, CancellationToken cancellationToken)
    {
        DateTimeOffset askedAt = clock.GetUtcNow();
        bool isCurrent = confirms && await source.ConfirmAsync(cancellationToken);
        if (await source.CaptureAsync(static mark => mark, cancellationToken) is not { } taken)
            return;
        taken = taken with { Since = _currentAt };
        if (taken.Index > _lastIndex)
            _marks.AddLast((taken, clock.GetTimestamp()));
        if (_marks.Count > MostMarks)
            MergeFirst();
        _lastIndex = Math.Max(_lastIndex, taken.Index);
        (Current, _currentAt) = isCurrent ? (taken, askedAt) : (null, _currentAt);
    }

    /// <summary>Drops those that can no longer follow the head.</summary>
    public void Follow(SegmentHeader head)
    {
        while (Next?.Index <= head.Mark.Index)
            _marks.RemoveFirst();
        while (Next?.Index < head.LastIndex && _marks.Count > 1)
            MergeFirst();
    }

    // The next mark stands for the entries of both.
    private void MergeFirst()
    {
        (Mark first, long takenAt) = _marks.First!.Value;
        _marks.RemoveFirst();
        _marks.First!.Value = (_marks.First.Value.Mark with { Since = first.Since }, takenAt);
    }
}
