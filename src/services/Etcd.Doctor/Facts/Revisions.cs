namespace Etcd.Doctor.Facts;

/// <summary>Compares the members' revisions and auth revisions, also while the cluster is busy.</summary>
/// <remarks>A member does not read a revision and its place in the log at the same moment, so this takes three looks. The first gives a
/// revision of one member, and the second an index that covers it. In the third, another member has applied that index, and its revision
/// is lower and has not moved. Revisions that differ and move show in the hashes.</remarks>
internal static class Revisions
{
    private static readonly Func<MemberFacts, long>[] s_kinds = [static member => member.Revision, static member => member.AuthRevision];

    /// <summary>Whether further looks may find a difference.</summary>
    public static bool MayDiffer(ClusterFacts first, ClusterFacts latest) => s_kinds.Any(revision =>
        WithData(latest, revision).Any(lower => WithData(first, revision).Any(higher => revision(lower) < revision(higher))));

    public static bool Differ(ClusterFacts first, ClusterFacts second, ClusterFacts third) => (
        from revision in s_kinds
        from higher in WithData(first, revision)
        from lower in WithData(third, revision)
        let between = WithData(second, revision)
        where revision(lower) < revision(higher)
            && between.Any(each => each.Id == higher.Id && each.CommittedIndex <= lower.AppliedIndex && revision(each) >= revision(higher))
            && between.Any(each => each.Id == lower.Id && revision(each) == revision(lower))
        select lower).Any();

    private static IEnumerable<MemberFacts> WithData(ClusterFacts facts, Func<MemberFacts, long> revision) => facts.Answering.Where(
        member => member is { HasNoData: false, CommittedIndex: > 0 } && revision(member) > 0);
}
