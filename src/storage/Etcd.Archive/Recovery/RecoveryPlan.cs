using Etcd.Archive.Format;
using Etcd.Archive.Reading;

namespace Etcd.Archive.Recovery;

/// <summary>How to reach one moment: a base, and how far to replay the segments after it.</summary>
/// <param name="Bases">Each leads there; the nearest comes first.</param>
/// <param name="LastSequence">No later segment is needed.</param>
/// <param name="LastIndex">The replay ends here, unless it reaches <paramref name="Revision"/> before.</param>
/// <param name="Time">Of the first mark at or after the moment; if there is none, of the last one.</param>
public sealed record RecoveryPlan(
    Timeline Timeline, IReadOnlyList<BaseHeader> Bases, long LastSequence, ulong LastIndex, long? Revision, DateTimeOffset Time);
