namespace Etcd.Doctor.Facts;

/// <summary>Compares the members' v2 stores, by their indexes and the hashes of their keys. Go's etcd reports neither.</summary>
/// <remarks>No hash of an earlier moment exists. So stores differ only if they keep still for three looks, in which each member applies
/// what the other had committed.</remarks>
internal static class V2Stores
{
    /// <summary>Whether a member has v2 keys, or reports none and has received v2 writes since its start.</summary>
    public static bool AreUsed(ClusterFacts facts) => facts.Answering.Any(static member => member.V2 is { } store
        ? store.Index > 0
        : member.Metrics.All("etcd_http_received_total")
            .Any(static sample => sample.Value > 0 && sample.Label("method") is "PUT" or "POST"));

    /// <summary>One look in which all are equal settles it.</summary>
    public static bool AreEqual(params ClusterFacts[] looks) =>
        looks.Any(static look => Reporting(look).DistinctBy(static member => member.V2).Count() <= 1);

    public static bool Differ(ClusterFacts first, ClusterFacts second, ClusterFacts third)
    {
        (MemberFacts Second, MemberFacts Third)[] still = [..
            from last in Reporting(third)
            join between in Reporting(second) on (last.Id, last.V2) equals (between.Id, between.V2)
            join earliest in Reporting(first) on (last.Id, last.V2) equals (earliest.Id, earliest.V2)
            select (between, last)];
        return still.Any(one => still.Any(other => one.Third.V2 != other.Third.V2
            && one.Third.AppliedIndex >= other.Second.CommittedIndex && other.Third.AppliedIndex >= one.Second.CommittedIndex));
    }

    public static IEnumerable<MemberFacts> Reporting(ClusterFacts facts) =>
        facts.Answering.Where(static member => member is { V2: not null, HasNoData: false, CommittedIndex: > 0 });
}
