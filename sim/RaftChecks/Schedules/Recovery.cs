using Etcd.Foundation;
using Etcd.RaftChecks.Model;
using Etcd.Simulation.Scheduling;

namespace Etcd.RaftChecks.Schedules;

/// <summary>The end of a random run: the faults stop, and each voter and learner must apply a new write and serve a read.</summary>
/// <remarks>Raft's two known limits are excused. A removed or demoted member has the longest log, and the others still need its vote.
/// Or, without CheckQuorum, a learner has a later term than the leader and never tells it.</remarks>
/// <param name="start">Starts a member unless it runs.</param>
internal sealed class Recovery(Cluster cluster, SimRandom random, bool checksQuorum, Action<Member> start)
{
    private const int MaxTicks = 1000;

    private readonly HashSet<ulong> _readers = [];
    private MemberView _newest = cluster.Views[0];

    /// <returns>False at a known limit.</returns>
    public bool Run()
    {
        foreach (Member member in cluster.Members)
            member.ReadServed += () => _readers.Add(member.Id);
        bool hasChanged = cluster.Views.Any(view => view.Log.ChangesAfter((ulong)cluster.Setup.Founders) > 0);
        if (!hasChanged)
        {
            int founders = cluster.Setup.Founders;
            Member[] quorum = [.. cluster.Members.Take(founders).OrderBy(_ => random.Next()).Take(founders / 2 + 1)];
            Invariant.Holds(Serves(quorum), "no progress: a healthy quorum does not serve");
        }
        if (Serves(cluster.Members))
            return true;
        Invariant.Holds(hasChanged && IsAtKnownLimit(), "no progress: a healthy cluster does not serve");
        return false;
    }

    private bool Serves(Member[] healthy)
    {
        RunOnly(healthy);
        _readers.Clear();
        (ulong Term, ulong Index) write = default;
        for (int tick = 0; tick < MaxTicks; tick++)
        {
            foreach (Member member in healthy)
                cluster.Do(member.Id, new Input.Tick());
            cluster.Settle();
            _newest = cluster.Views.Append(_newest).MaxBy(static view => view.AppliedIndex)!;
            // A removed member's vote may still be needed. But without pre-votes, its campaigns can also spoil every election.
            if (tick == MaxTicks / 2 && cluster.Views.MaxBy(static view => view.AppliedIndex) is { Role: not null } newest)
                RunOnly([.. healthy.Where(member => newest.Counts(member.Id))]);
            if (cluster.Leader is not { } leader || leader.Committed.Last.Term != leader.State.Term)
                continue;
            Member[] wanted = [.. healthy.Where(member => leader.Counts(member.Id))];
            bool hasWritten = write.Term == leader.State.Term;
            if (hasWritten && wanted.All(member => member.Storage.Applied.Index >= write.Index && _readers.Contains(member.Id)))
                return true;
            // An operator stops removed members, which may not know of their removal. A removed leader stays until the others do.
            bool allKnow = wanted.All(member => member.Storage.Applied.Contains(leader.Committed));
            RunOnly(allKnow ? wanted : [.. wanted, cluster.Members[leader.Id - 1]]);
            if (!hasWritten)
                write = Propose(leader, -tick);
            foreach (Member member in wanted)
                cluster.Do(member.Id, cluster.History.NewRead());
        }
        return false;
    }

    /// <returns>The place of the entry; zeros if the leader drops it.</returns>
    private (ulong Term, ulong Index) Propose(MemberView leader, int value)
    {
        cluster.Do(leader.Id, new Input.Propose(value));
        return cluster.Views[(int)leader.Id - 1] is var after && after.Log.Index > leader.Log.Index ? EndOf(after) : default;
    }

    private bool IsAtKnownLimit() => (cluster.Views.Any(IsFormerVoterInUse) && !cluster.Views.Any(CouldWin))
        || (!checksQuorum && cluster.Views.Any(leader => leader.Leads && cluster.Views.Any(other => IsLearnerAhead(other, leader))));

    private bool IsFormerVoterInUse(MemberView member) =>
        !_newest.Config.Voters.Contains(member.Id) && cluster.Views.Any(other => other.Config.Voters.Contains(member.Id));

    private static bool IsLearnerAhead(MemberView member, MemberView leader) =>
        leader.Counts(member.Id) && !member.Config.Voters.Contains(member.Id) && member.State.Term > leader.State.Term;

    private void RunOnly(Member[] wanted)
    {
        foreach (Member member in cluster.Members)
        {
            if (wanted.Contains(member))
                start(member);
            else if (member.Node is not null)
                cluster.Do(member.Id, new Input.Crash(KeptRecords: 0));
        }
    }

    private bool CouldWin(MemberView candidate) => candidate.Config.Voters.Contains(candidate.Id) && ClusterRules.IsQuorum(
        candidate.Config, id => cluster.Views[(int)id - 1] is { Role: not null } voter && EndOf(candidate).CompareTo(EndOf(voter)) >= 0);

    private static (ulong Term, ulong Index) EndOf(MemberView member) => (member.Log.Last.Term, member.Log.Index);
}
