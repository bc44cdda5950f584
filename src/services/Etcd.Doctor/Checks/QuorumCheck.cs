using Etcd.Doctor.Facts;
using Etcd.Foundation.Health;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Errors;

namespace Etcd.Doctor.Checks;

/// <summary>Whether the cluster can elect a leader and take writes.</summary>
internal static class QuorumCheck
{
    public const string Name = "quorum";

    public static IEnumerable<Finding> Of(ClusterFacts facts, Commands commands) =>
        !facts.Voters.Any() || facts.Led.Any() || IsLeaderHidden(facts)
            ? []
            : [WithoutLeader(facts, commands)];

    /// <summary>Two voters are a step on the way to three, and fail more often than one.</summary>
    public static IEnumerable<Finding> OfSize(ClusterFacts facts, Commands commands)
    {
        // Without peer URLs, these are the user's endpoints and not the cluster's list.
        if (facts.Leader is not { } leader || facts.Voters.Count(static voter => voter.PeerUrls.Count > 0) != 2)
            yield break;
        yield return new Finding("members", Severity.Warning, "the cluster has two voters, so it stops taking writes if either fails")
        {
            Fix = facts.Members.Any(static member => member.IsLearner && !member.IsStandby) ? "start its learner, and promote it"
                : leader.RenewsCertificates ? "add a third: `etcdctl member invite NAME`"
                : "add a third: `etcdctl member add NAME --learner --peer-urls URL`",
            Command = commands.Anywhere("member", "list", "--write-out=table"),
        };
    }

    /// <summary>Whether a quorum responds, but has told this caller nothing about Raft. Another check reports that.</summary>
    private static bool IsLeaderHidden(ClusterFacts facts) => facts.Voters.Count(static voter => voter.Answers) >= facts.Majority
        && facts.Answering.All(static member => member is { WhyUnseen: { } why, Term: 0 } && why != EtcdError.NotReady.Message);

    /// <summary>Whether a member responds with TLS, although the cluster knows only plain URLs of it.</summary>
    private static bool HasSwitchedToTls(MemberFacts member) =>
        member.Endpoint.StartsWith("https:", StringComparison.Ordinal) && member.ClientUrls.Count > 0
        && member.ClientUrls.Concat(member.PeerUrls).All(static url => url.StartsWith("http:", StringComparison.Ordinal));

    private static Finding WithoutLeader(ClusterFacts facts, Commands commands)
    {
        int voters = facts.Voters.Count(), answering = facts.Voters.Count(static member => member.Answers);
        // Members that this machine cannot reach, or does not know of, may well be a quorum.
        if (!facts.Answering.Any())
        {
            const string Blind = "cannot see the cluster: no endpoint responds. Other members may be serving; add them to --endpoints";
            return new Finding(Name, Severity.Error, Blind) { Action = MachineAction.Start };
        }
        if (answering > 0 && facts.Answering.All(static member => member.HasNoData))
        {
            const string Waits = "no leader: no member that responds has had its cluster's data yet; its log names those that it waits for";
            return new Finding(Name, Severity.Error, Waits)
            {
                Action = MachineAction.ReadLog,
                Machines = MachinesOf(facts.Answering),
            };
        }
        // With authentication on, the list takes a login, and a login takes a quorum.
        if (facts.Refusal is not null && facts.Members.All(static member => member.PeerUrls.Count == 0))
        {
            const string Unlisted = "no leader: writes are refused, and the members cannot be listed; start those that are down";
            return new Finding(Name, Severity.Error, Unlisted) { Action = MachineAction.Start };
        }
        if (facts.Voters.Count(static voter => voter.Answers || voter.FailsTls) >= facts.Majority && facts.Answering.Any(HasSwitchedToTls))
        {
            return new Finding(Name, Severity.Error, "no leader: members use TLS, but the cluster lists them under http:// URLs")
            {
                Fix = "they call each other at the listed peer URLs. Keep those in --listen-peer-urls until `etcdctl member update` has "
                    + "changed them: see \"Add TLS to a running cluster\" in docs/secure/security-check.md",
                Action = MachineAction.ReadLog,
                Machines = MachinesOf(facts.Answering),
            };
        }
        if (answering >= facts.Majority)
        {
            return new Finding(Name, Severity.Error, "no leader: enough members answer, but they do not elect one; most likely they cannot reach each other's peer URLs")
            {
                Command = commands.Anywhere("member", "list", "--write-out=table"),
            };
        }
        string what = $"no quorum: {answering} of {voters} members answer and {facts.Majority} are needed, so writes are refused";
        MemberFacts[] started = [.. facts.Voters.Where(static member => member.HasStarted)];
        // Only then can no other member have newer data, or go on as a second cluster.
        if (started is [{ Answers: true } only])
        {
            return new Finding(
                Name, Severity.Error,
                $"{what}; start the added member with the settings that `member add` printed, "
                    + $"or drop it by starting {only.Title} once with --force-new-cluster")
            {
                Fix = "a member with a config file ignores flags and variables: add `force-new-cluster: true` to that file for one start",
                Action = MachineAction.ForceNewCluster,
                Machine = only.Machine,
            };
        }
        MemberFacts[] missing = [.. started.Where(static member => !member.Answers)];
        // Something runs there, so they are not lost, and a recovery would make a second cluster.
        if (missing.Length > 0 && missing.All(static member => member.IsAnother || member.FailsTls))
        {
            return new Finding(Name, Severity.Error, $"{what}; the others run, but reject this caller or belong to another cluster")
            {
                Fix = "if they were restored or recovered without this member, stop it, and restore it with the same command or replace it",
                Action = MachineAction.ReadLog,
                Machines = MachinesOf(facts.Answering),
            };
        }
        return new Finding(Name, Severity.Error, what)
        {
            Action = MachineAction.StartOrRecover,
            Machines = MachinesOf(missing.Length > 0 ? missing : facts.Voters.Where(static member => !member.Answers)),
        };
    }

    public static string[] MachinesOf(IEnumerable<MemberFacts> members) =>
        [.. members.Select(static member => member.Machine).Where(static host => host.Length > 0).Distinct(StringComparer.Ordinal)];
}
