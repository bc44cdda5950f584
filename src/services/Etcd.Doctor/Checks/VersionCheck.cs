using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Whether all members run the same version.</summary>
internal static class VersionCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        _ = commands;
        MemberFacts[] known = [.. facts.Answering.Where(static member => NumberOf(member) is not null)];
        // A member whose data differs may not start again, so no upgrade is advised then.
        if (known.Length == 0 || DataCheck.Differ(facts))
            yield break;
        Version newest = known.Max(NumberOf)!;
        foreach (MemberFacts member in known.Where(member => NumberOf(member) < newest))
        {
            yield return new Finding("versions", Severity.Warning, $"member {member.Title} runs etcd {member.Version}, others {newest}: the upgrade is not finished")
            {
                Member = member.Title,
                Fix = facts.Voters.Count() > 2 ? $"an upgrade restarts the member, so take {Commands.InTurn}" : "",
                Action = MachineAction.Upgrade,
                Machine = member.Machine,
            };
        }
    }

    private static Version? NumberOf(MemberFacts member) => ReportedVersion.Parse(member.Version);
}
