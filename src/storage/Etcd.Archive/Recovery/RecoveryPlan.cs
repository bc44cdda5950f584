using Etcd.Archive.Format;
using Etcd.Archive.Reading;

namespace Etcd.Archive.Recovery;

/// <summary>How to reach one moment: a base, and how far to replay the segments after it.</summary>
/// <param name="Bases">Each leads there; the nearest comes first.</param>
/// <param name="LastSequence">No later segment is needed.</param>
/// <param name="LastIndex">The replay ends here, unless it reaches <paramref name="Revision"/> before.</param>
/// <param name="Time">Of the first mark at or after the moment; if there is none, of the last one.</param>
public sealed record RecoveryPlan(
    Timeline Timeline, IReadOnlyList<BaseHeader> Bases, long LastSequence, ulong LastIndex, long? Revision, DateTimeOffset Time)
{
    /// <summary>The revision at which the replay ends; null if only the replay shows it. A plan for a time always has it.</summary>
    public long? KnownRevision { get => field ?? Revision; init; }

    /// <summary>The plan for a replay that itself makes that revision, and so has the state before it too.</summary>
    /// <returns>Null if every base has the revision already.</returns>
    public RecoveryPlan? Making(long revision) =>
        Bases.Where(each => each.Mark.Revision < revision).ToArray() is { Length: > 0 } earlier ? this with { Bases = earlier } : null;
}
