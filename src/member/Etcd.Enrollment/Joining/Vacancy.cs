using Etcd.Foundation;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Membership;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>Whether the cluster, as one member sees it, has room for a new learner.</summary>
internal sealed class Vacancy(IMember member)
{
    /// <summary>As in the checks of every membership change.</summary>
    private static readonly TimeSpan s_healthy = TimeSpan.FromSeconds(5);

    public static JoinException NoQuorum() => new(
        "the cluster has no quorum, so its membership cannot change",
        "start the members that are down; if most are lost for good, see `etcdutl recover --help`",
        Outcome.Unavailable);

    /// <summary>The member with that name, also if it has never started.</summary>
    public static StoredMember? HolderOf(string name, ClusterView cluster) =>
        cluster.Members.FirstOrDefault(other => other.IsStarted ? other.Name == name : Invitation.IsIdOf(name, other.Id));

    /// <summary>The membership with every change that was committed before the call.</summary>
    /// <exception cref="JoinException">There is no quorum.</exception>
    public async Task<ClusterView> ReadAsync(CancellationToken cancellationToken)
    {
        if (!member.HasLeader || !member.IsReady)
            throw NoQuorum();
        try
        {
            await member.ReadBarrierAsync(cancellationToken);
        }
        catch (EtcdException)
        {
            throw NoQuorum();
        }
        return member.Cluster.Current;
    }

    public bool IsUp(StoredMember other) => member.ConditionOf(other.Id).ConnectedFor is not null;

    /// <exception cref="JoinException">It runs.</exception>
    public void CheckIsDown(StoredMember replaced, string name, Outcome outcome = Outcome.Rejected)
    {
        if (IsUp(replaced))
        {
            throw new JoinException(
                $"{name} is a member of the cluster and is running, at {string.Join(", ", replaced.PeerUrls)}",
                "choose another name; to replace that member, stop it first",
                outcome);
        }
    }

    /// <summary>Decides before anything is removed whether the learner can be added afterwards.</summary>
    /// <exception cref="JoinException">Not at present.</exception>
    public void CheckRoom(ClusterView cluster, ulong replacedId, int maxLearners)
    {
        ClusterView rest = cluster with { Members = [.. cluster.Members.Where(other => other.Id != replacedId)] };
        if (ReconfigurationRules.CheckAdd(rest, isLearner: true, rest.Voters.Count(IsUp)) is not null)
        {
            StoredMember[] down = [.. rest.Voters.Where(voter => !IsUp(voter))];
            throw new JoinException(
                $"the cluster takes no new member while {Names(down)} is down",
                ShellLine.Of($"start it, or replace it first: etcdctl member invite {Names(down[..1]):operand}"),
                Outcome.Unavailable);
        }
        StoredMember[] recent = [.. rest.Voters.Where(voter => !(member.ConditionOf(voter.Id).ConnectedFor >= s_healthy))];
        if (ReconfigurationRules.CheckAdd(rest, isLearner: true, rest.Voters.Count() - recent.Length) is not null)
            throw Settling(recent);
        CheckLearners(rest, maxLearners);
    }

    /// <exception cref="JoinException">Another member has lost its data and is not a voter again yet.</exception>
    public void CheckNoOtherRejoins(ClusterView cluster, ulong replacedId)
    {
        StoredMember? other = cluster.Members.FirstOrDefault(other => other.IsLearner && other.Id != replacedId && IsRejoining(other));
        if (other is not null)
        {
            throw new JoinException(
                $"{Names([other])} is rejoining, and members rejoin one at a time",
                $"if it never becomes a voter, read its log, or remove it: etcdctl member remove {other.Id:x}",
                Outcome.Wait);
        }
    }

    /// <summary>Members that run Go's etcd.</summary>
    public StoredMember[] Foreign(ClusterView cluster) => [.. cluster.Members.Where(other => member.ConditionOf(other.Id).IsOurs == false)];

    public static string Names(IEnumerable<StoredMember> members) =>
        string.Join(", ", members.Select(static one => one.IsStarted ? one.Name : $"{one.Id:x}"));

    /// <summary>A standby never becomes a voter, so nobody waits for it.</summary>
    private bool IsRejoining(StoredMember learner) =>
        !member.IsStandby(learner.Id) && Invitation.IsIdOfRejoin(learner.IsStarted ? learner.Name : null, learner.Id);

    private static JoinException Settling(IEnumerable<StoredMember> recent) => new(
        $"members must be connected for 5 seconds before another one joins, and {Names(recent)} connected only just now",
        "if this goes on, it keeps losing its connection; see: etcdctl doctor",
        Outcome.Wait);

    /// <summary>Every member decides by its own limit whether it applies the addition, and that of Go's etcd before 3.6 is 1.</summary>
    private void CheckLearners(ClusterView rest, int maxLearners)
    {
        StoredMember[] learners = [.. rest.Members.Where(static other => other.IsLearner)];
        if (learners.Length == 0)
            return;
        StoredMember[] foreign = Foreign(rest);
        if (learners.Length >= maxLearners || foreign.Length > 0)
        {
            string limit = foreign.Length > 0 ? $"one, because {Names(foreign)} runs Go's etcd" : $"{maxLearners} (--max-learners)";
            if (learners.Where(learner => !member.IsStandby(learner.Id)).ToArray() is not ([var first, ..] and var waiting))
            {
                throw new JoinException(
                    $"{Names(learners)} is a standby, and the number of learners is limited to {limit}",
                    foreign.Length > 0 ? "run this server on every member first" : "raise --max-learners on every member",
                    Outcome.Unavailable);
            }
            throw new JoinException(
                $"{Names(waiting)} has not been promoted yet, and the number of learners is limited to {limit}",
                $"start it and run `etcdctl member promote {first.Id:x}`, or remove it: etcdctl member remove {first.Id:x}",
                waiting.Any(IsUp) ? Outcome.Wait : Outcome.Unavailable);
        }
        if (rest.Members.Where(other => IsUp(other) && member.ConditionOf(other.Id).IsOurs is null).ToArray() is [_, ..] unknown)
            throw Settling(unknown);
    }
}
