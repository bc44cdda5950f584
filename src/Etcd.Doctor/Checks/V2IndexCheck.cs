using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Checks;

/// <summary>Members that number their v2 keys differently (docs/formats/peer.md#the-v2-index).</summary>
/// <remarks>The advice of <see cref="DataCheck"/> would lose the v2 keys, because a snapshot does not hold them.</remarks>
internal static class V2IndexCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures cures)
    {
        MemberFacts[] known = [.. facts.Answering.Where(static member => member.V2Index > 0)];
        if (!facts.V2IndexesDiffer || known.Length == 0 || DataCheck.Differ(facts))
            return [];
        MemberFacts odd = known.MinBy(member => (known.Count(other => other.V2Index == member.V2Index), member.Id == facts.Leader?.Id))!;
        string indexes = string.Join("; ", known.Select(static member => $"{member.Title}: index {member.V2Index}"));
        string what = $"the members number their v2 keys differently ({indexes}), so a v2 compare-and-swap can succeed on only some of them";
        return
        [
            new Finding("data", Severity.Error, what)
            {
                Member = odd.Title,
                Fix = $"if that command agrees, stop {odd.Title} and move its data directory aside, because no snapshot holds v2 keys. "
                    + "Then remove the member, and add it again with an empty data directory (docs/operate/members.md)",
                Cure = cures.Anywhere("member", "ok-to-stop", odd.Title),
            },
        ];
    }
}
