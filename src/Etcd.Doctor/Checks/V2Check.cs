using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Checks;

/// <summary>Members whose v2 keys or indexes differ (docs/formats/peer.md#the-v2-index).</summary>
/// <remarks>The advice of <see cref="DataCheck"/> would lose the v2 keys, because a snapshot does not hold them.</remarks>
internal static class V2Check
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures cures)
    {
        MemberFacts[] known = [.. V2Stores.Reporting(facts)];
        if (!facts.V2StoresDiffer || known.Length == 0 || DataCheck.Differ(facts))
            return [];
        MemberFacts odd = known.MinBy(member => (known.Count(other => other.V2 == member.V2), member.Id == facts.Leader?.Id))!;
        string stores = string.Join(
            "; ", known.Select(static member => $"{member.Title}: index {member.V2!.Index}, hash {member.V2.Hash}"));
        string what = $"the members' v2 keys differ in their indexes, and perhaps in their values ({stores}). "
            + $"{odd.Title} may have acknowledged writes that no other member has";
        return
        [
            new Finding("data", Severity.Error, what)
            {
                Member = odd.Title,
                Fix = "stop the v2 clients, save the response to GET /v2/keys/?recursive=true from each member, and compare them; "
                    + $"keys that begin with _ must be read by name. If this command agrees, stop {odd.Title} and move its data directory "
                    + "aside. Remove the member, add it again empty (docs/operate/members.md), and write the values again that only it had",
                Cure = cures.Anywhere("member", "ok-to-stop", odd.Title),
            },
        ];
    }

    public static IEnumerable<string> NotChecked(ClusterFacts facts) => facts.LacksComparableV2Stores
        ? ["whether all members have the same v2 keys: they kept changing, or a member lags; "
            + "try again, if need be while the v2 clients are stopped"]
        : [];
}
