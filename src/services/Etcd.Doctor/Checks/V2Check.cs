using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Checks;

/// <summary>Members whose v2 keys or indexes differ (docs/formats/peer.md#the-v2-index).</summary>
internal static class V2Check
{
    private const string SaveKeys = "stop the v2 clients, save the response to GET /v2/keys/?recursive=true from each member, "
        + "and compare them; keys that begin with _ must be read by name";

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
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
                Fix = $"{SaveKeys}. If this command agrees, stop {odd.Title} and move its data directory aside. "
                    + "Remove the member, add it again empty (docs/operate/members.md), and write the values again that only it had",
                Command = commands.Anywhere("member", "ok-to-stop", odd.Title),
            },
        ];
    }

    /// <summary>What to add to advice that saves a member's data as a snapshot.</summary>
    public static string SnapshotWarning(ClusterFacts facts) =>
        V2Stores.AreUsed(facts) ? $". A snapshot has no v2 keys or accounts, so first {SaveKeys}" : "";

    public static IEnumerable<string> NotChecked(ClusterFacts facts)
    {
        const string Question = "whether all members have the same v2 keys";
        if (facts.LacksComparableV2Stores)
            yield return $"{Question}: they kept changing, or a member lags; try again, if need be while the v2 clients are stopped";
        string[] silent = [.. facts.Answering.Where(static member => member.V2 is null).Select(static member => member.Title)];
        if (silent.Length > 0 && facts.Members.Count > 1 && V2Stores.AreUsed(facts))
            yield return $"{Question}: the metrics of {string.Join(", ", silent)} have no hash of them; {SaveKeys}";
    }
}
