using System.Globalization;
using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;

namespace Etcd.Doctor.Checks;

/// <summary>Members that are down or cut off, have never run, fall behind, or wait for their vote.</summary>
internal static class MemberCheck
{
    private const string Name = "members";
    // A follower that is further behind than this lacks entries that have left the leader's memory (--snapshot-catchup-entries).
    private const ulong MostEntriesBehind = 5000;

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands) => facts.Members.Select(member => Of(member, facts, commands)).OfType<Finding>();

    private static Finding? Of(MemberFacts member, ClusterFacts facts, Commands commands)
    {
        string id = member.Id.ToString("x", CultureInfo.InvariantCulture);
        if (member.IsUnlisted)
            return OfUnlisted(member, facts, commands);
        if (!member.HasStarted)
        {
            string what = member.IsLearner ? "as a learner and has not started yet" : "and has never run, but its vote counts";
            return new Finding(Name, Severity.Warning, $"member {member.Title} was added {what}; start it, or remove it")
            {
                Member = member.Title,
                Fix = member.IsLearner
                    ? "if it runs, its log says why it lacks the cluster's data, such as a full disk. Remove it only if it will not run"
                    : "if it runs, look for \"cluster ID mismatch\" in its log: it may have another cluster's data. "
                        + "If it was left out of a restore, stop it and restore it with the same command as the others",
                Command = commands.Anywhere("member", "remove", id),
                NeedsQuorum = true,
            };
        }
        if (member.IsOutOfReach)
            return OfOutOfReach(member, commands);
        if (member.Problem is { } problem)
        {
            if (facts.Answering.Any(static other => other.RenewsCertificates)
                && OfManagedTls(member, problem, facts, commands) is { } explained)
                return explained;
            return new Finding(Name, Severity.Error, $"member {member.Title} does not answer at {member.Endpoint}: {problem}")
            {
                Member = member.Title,
                Fix = member.FailsTls || member.IsAnother ? "" : AdviceOnSilence(member, facts),
                Command = member.FailsTls ? commands.At(member, "pki", "check", $"--endpoint={member.Endpoint}") : "",
                Action = member.FailsTls ? null : member.IsAnother ? MachineAction.ReadLog : MachineAction.Start,
                Machine = member.FailsTls ? "" : member.Machine,
            };
        }
        if (member.HasNoData && facts.Leader is not null)
        {
            return new Finding(Name, Severity.Error, $"member {member.Title} runs, but has not loaded the cluster's data yet and serves no clients")
            {
                Member = member.Title,
                Fix = AdviceToWait(facts),
                MayPass = true,
                Action = MachineAction.ReadLog,
                Machine = member.Machine,
            };
        }
        if (member.Term > 0 && facts.Leader is { } leader && member.LeaderId != leader.Id)
        {
            return new Finding(Name, Severity.Error, $"member {member.Title} does not follow the leader {leader.Title}: most likely they cannot reach each other's peer URLs")
            {
                Member = member.Title,
                MayPass = true,
                Action = MachineAction.ReadLog,
                Machine = member.Machine,
            };
        }
        if (member.IsNotReady && facts.Leader is not null)
        {
            return new Finding(Name, Severity.Error, $"member {member.Title} has not become ready since its start, and rejects most calls")
            {
                Member = member.Title,
                Fix = AdviceToWait(facts),
                MayPass = true,
                Action = MachineAction.ReadLog,
                Machine = member.Machine,
            };
        }
        if (facts.Leader?.HasLost(member.Id) == true)
        {
            return new Finding(Name, Severity.Warning, $"member {member.Title} runs, but the leader cannot reach it at its peer URL")
            {
                Member = member.Title,
                Fix = "check the firewall and the certificate of its peer port; the leader's log has the error",
                MayPass = true,
                Action = MachineAction.ReadLog,
                Machine = facts.Leader.Machine,
            };
        }
        if (facts.EntriesBehind(member) is > MostEntriesBehind and var behind)
        {
            string why = member.IsShortOfCpu ? "it waits for a CPU" : "its disk or its network is too slow";
            return new Finding(Name, Severity.Warning, $"member {member.Title} is {behind} entries behind: {why}")
            {
                Member = member.Title,
                MayPass = true,
                Action = MachineAction.ReadLog,
                Machine = member.Machine,
            };
        }
        return member.IsLearner && !member.IsStandby && member.Id != 0 && member.AppliedIndex > 0
            ? new Finding(Name, Severity.Warning, $"member {member.Title} has caught up, but it is a learner without a vote")
            {
                Member = member.Title,
                Fix = facts.Leader is not null && SettingsCheck.IsOn(facts.Leader, "auto-promote-learners")
                    ? "wait a few seconds, because the leader promotes it by itself, or logs why it does not. You can also promote it"
                    : "",
                Command = commands.Anywhere("member", "promote", id),
                NeedsQuorum = true,
            }
            : null;
    }

    /// <summary>In a managed cluster TLS fails with one member alone for two reasons, because all share their CAs and each dates its
    /// certificates by its own clock.</summary>
    private static Finding? OfManagedTls(MemberFacts member, string problem, ClusterFacts facts, Commands commands)
    {
        bool hasOtherCas = problem.Contains("unknown certificate authority", StringComparison.Ordinal)
            || problem.Contains("signed by unknown authority", StringComparison.Ordinal);
        // If the leader does not accept the caller either, it may be the caller's own member that has missed the rotation.
        if (hasOtherCas && member.Name.Length > 0 && facts.Leader is { Answers: true } leader && !leader.IsConnectedTo(member.Id))
        {
            return new Finding(Name, Severity.Error, $"member {member.Title} has missed a rotation of the CAs: {problem}")
            {
                Member = member.Title,
                Fix = "stop it, and replace it",
                Command = commands.Anywhere("member", "replace", member.Name),
                NeedsQuorum = true,
            };
        }
        return problem.Contains("not yet valid", StringComparison.Ordinal) && problem.Contains(" is before ", StringComparison.Ordinal)
            ? new Finding(Name, Severity.Error, $"the clock of member {member.Title} is ahead, so it is cut off: {problem}")
            {
                Member = member.Title,
                Action = MachineAction.SynchronizeClock,
                Machine = member.Machine,
            }
            : null;
    }

    private static Finding OfOutOfReach(MemberFacts member, Commands commands) =>
        new(Name, Severity.Warning, $"member {member.Title} was not checked, because it {member.Problem}")
        {
            Member = member.Title,
            Fix = "run doctor on its machine too, or add an address that leads to it to --endpoints",
            Action = MachineAction.Run,
            ActionArgument = commands.At(member, "doctor"),
            Machine = member.Machine,
        };

    /// <summary>Starting it could make a second cluster of former members. If it runs, it may be the right one, because the list of
    /// members comes from whichever endpoint responded first.</summary>
    private static Finding OfUnlisted(MemberFacts endpoint, ClusterFacts facts, Commands commands)
    {
        string what = $"endpoint {endpoint.Endpoint} is not a client URL of this cluster: {endpoint.Problem}";
        return endpoint.Id == 0
            ? new(Name, Severity.Warning, what)
            {
                Fix = "unless a member is joining there, take it out of --endpoints, also at the clients. Keep a former member stopped",
                Command = commands.Anywhere("member", "list", "--write-out=table"),
            }
            : new(Name, Severity.Error, what)
            {
                Fix = "clients see different data at these endpoints. Before you stop a server, find out which has the right data: "
                    + "see \"The endpoints belong to different clusters\" in docs/operate/troubleshooting.md",
                Command = commands.At(
                    facts.Members.Where(static one => one.Answers || one is { IsUnlisted: true, Id: not 0 }),
                    "endpoint", "status", "--write-out=table"),
            };
    }

    private static string AdviceOnSilence(MemberFacts member, ClusterFacts facts) => AdviceToWait(facts) switch
    {
        "" when member.TimesOut => "check its machine and the firewall. If its process is paused or hangs, resume or restart it",
        var advice => advice,
    };

    private static string AdviceToWait(ClusterFacts facts)
    {
        const long QuickBytes = 100_000_000;
        return facts.Leader?.DatabaseBytes is > QuickBytes and var bytes
            ? $"if it runs, it may be loading, receiving or repairing {bytes / 1_000_000} MB: read its log first, "
                + "because a restart begins that again"
            : "";
    }
}
