using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Whether all members run the same version of etcd, and the same release of this server.</summary>
internal static class VersionCheck
{
    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands)
    {
        _ = commands;
        // A member whose data differs may not start again, so no upgrade is advised then.
        if (DataCheck.Differ(facts))
            yield break;
        Version? newestVersion = facts.Answering.Max(NumberOf);
        Release? newestRelease = facts.Answering.Select(static member => member.Release).Max(Release.ByAge!);
        foreach (MemberFacts member in facts.Answering)
        {
            string? difference = NumberOf(member) is { } own && own < newestVersion ? $"etcd {member.Version}, others {newestVersion}"
                : member.Release is { } release && release != newestRelease ? $"{release.Name}, others {newestRelease!.Name}"
                : null;
            if (difference is null)
                continue;
            yield return new Finding("versions", Severity.Warning, $"member {member.Title} runs {difference}: the upgrade is not finished")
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
