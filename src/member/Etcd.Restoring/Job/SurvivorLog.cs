using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;

namespace Etcd.Restoring.Job;

/// <summary>Compares a survivor's log with a timeline, by the fingerprint that each segment has of its last entry.</summary>
internal sealed class SurvivorLog(SurvivorDirectory directory)
{
    private readonly StoppedMember _log = directory.ReadLogAgain();
    private readonly Survivor _survivor = directory.Survivor!;

    /// <summary>Whether the timeline has committed entries that this log lacks. A longer log may lack some too: a leader that was cut off
    /// has appended entries that the next leader replaced.</summary>
    public bool LacksEntriesOf(Timeline timeline) => timeline.Head.LastIndex > _survivor.LastIndex || Matches(timeline.Head) == false
        || timeline.Bases.Any(each => each.Mark.Index > _survivor.LastIndex);

    /// <summary>Whether the newest segment that ends within the committed part of the log ends with the log's entry.</summary>
    /// <returns>Null if the log and the timeline have no such entry in common.</returns>
    public async Task<bool?> SharesHistoryAsync(Timeline timeline, CancellationToken cancellationToken)
    {
        if (timeline.Head.LastIndex <= _survivor.CommittedIndex)
            return Matches(timeline.Head);
        SegmentHeader? newest = null;
        for (long low = 1, high = timeline.Head.Sequence; low < high;)
        {
            long middle = low + ((high - low) / 2);
            // The retention deletes the oldest segments, so a missing one counts as early.
            SegmentHeader? header = (await timeline.Reader.FindHeaderAsync(middle, timeline.Name.Id, cancellationToken))?.Header;
            if (header?.LastIndex > _survivor.CommittedIndex)
                high = middle;
            else
                (newest, low) = (header ?? newest, middle + 1);
        }
        return newest is null ? null : Matches(newest);
    }

    private bool? Matches(SegmentHeader segment) =>
        segment.Fingerprint.Length > 0 && segment.LastIndex > _log.Start.Index && segment.LastIndex <= _survivor.LastIndex
            ? SegmentPayload.Fingerprint(_log.Entries[(int)(segment.LastIndex - _log.Start.Index - 1)]) == segment.Fingerprint
            : null;
}
