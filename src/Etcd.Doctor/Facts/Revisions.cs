namespace Etcd.Doctor.Facts;

/// <summary>Compares the revisions of members that have applied the same entries. A member does not read both numbers at the same moment,
/// so a difference counts only if a second look finds them unchanged.</summary>
internal static class Revisions
{
    public static bool SeemToDiffer(IEnumerable<MemberFacts> members) => members.Where(HasAppliedAll)
        .GroupBy(static member => member.AppliedIndex).Any(static alike => alike.DistinctBy(static member => member.Revision).Count() > 1);

    public static bool IsIdle(MemberFacts before, MemberFacts now) =>
        HasAppliedAll(now) && (now.Id, now.AppliedIndex, now.Revision) == (before.Id, before.AppliedIndex, before.Revision);

    private static bool HasAppliedAll(MemberFacts member) =>
        member is { Revision: > 0, HasNoData: false } && member.AppliedIndex == member.CommittedIndex;
}
