using System.Globalization;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;

namespace Etcd.Doctor.Checks;

/// <summary>Members that are down or cut off, have never run, fall behind, or wait for their vote.</summary>
internal static class MemberCheck
{
    private const string Name = "members";
    // A follower that is further behind than this would get a snapshot instead of entries (--snapshot-catchup-entries).
    private const ulong MostEntriesBehind = 5000;

    public static IEnumerable<Finding> Of(ClusterFacts facts, Cures cures) => facts.Members.Select(member => Of(member, facts, cures)).OfType<Finding>();

    private static Finding? Of(MemberFacts member, ClusterFacts facts, Cures cures)
    {
        string id = member.Id.ToString("x", CultureInfo.InvariantCulture);
        if (!member.HasStarted)
        {
            return new Finding(Name, Severity.Warning, $"member {member.Title} was added and has never run, but its vote counts; start it, or remove it")
            {
                Member = member.Title,
                Cure = cures.Anywhere("member", "remove", id),
                NeedsQuorum = true,
            };
        }
        if (member.Problem is { } problem)
        {
            // The program runs there, and starting it would not help.
            bool isAboutTls = problem.Contains("certificate", StringComparison.Ordinal) || problem.Contains("tls", StringComparison.OrdinalIgnoreCase);
            // Most likely it has lost its data and founded a cluster of its own.
            bool isAnother = problem.StartsWith(MemberReader.AnotherMember, StringComparison.Ordinal);
            return new Finding(Name, Severity.Error, $"member {member.Title} does not answer at {member.Endpoint}: {problem}")
            {
                Member = member.Title,
                Cure = isAboutTls ? cures.At(member, "pki", "check", $"--endpoint={member.Endpoint}") : isAnother ? Cures.ReadLog : Cures.StartService,
                Machine = isAboutTls ? "" : member.Machine,
            };
        }
        if (member.HasNoData && facts.Leader is not null)
        {
            return new Finding(Name, Severity.Error, $"member {member.Title} runs, but has not loaded the cluster's data yet and serves no clients")
            {
                Member = member.Title,
                MayPass = true,
                Cure = Cures.ReadLog,
                Machine = member.Machine,
            };
        }
        if (member.Term > 0 && facts.Leader is { } leader && member.LeaderId != leader.Id)
        {
            return new Finding(Name, Severity.Error, $"member {member.Title} does not follow the leader {leader.Title}: most likely they cannot reach each other's peer URLs")
            {
                Member = member.Title,
                MayPass = true,
                Cure = Cures.ReadLog,
                Machine = member.Machine,
            };
        }
        if (facts.EntriesBehind(member) is > MostEntriesBehind and var behind)
        {
            string why = member.IsShortOfCpu ? "it waits for a CPU" : "its disk or its network is too slow";
            return new Finding(Name, Severity.Warning, $"member {member.Title} is {behind} entries behind: {why}")
            {
                Member = member.Title,
                MayPass = true,
                Cure = Cures.ReadLog,
                Machine = member.Machine,
            };
        }
        return member.IsLearner && member.Id != 0 && member.AppliedIndex > 0
            ? new Finding(Name, Severity.Warning, $"member {member.Title} has caught up, but it is a learner without a vote")
            {
                Member = member.Title,
                Cure = cures.Anywhere("member", "promote", id),
                NeedsQuorum = true,
            }
            : null;
    }
}
