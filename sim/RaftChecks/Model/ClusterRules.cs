using System.Numerics;
using Etcd.Foundation;
using Etcd.Protocol.Raft;
using Etcd.Raft;

namespace Etcd.RaftChecks.Model;

/// <summary>The rules between members: the five of the paper's figure 3, and their causes on the disks.</summary>
internal static class ClusterRules
{
    /// <summary>Bootstrap commits the entries of this term without a leader.</summary>
    private const ulong BootstrapTerm = 1;

    /// <summary>Checks one step of one member.</summary>
    /// <param name="before">That member before the step.</param>
    /// <param name="members">All members after it, in the order of their ids.</param>
    public static History Check(History history, MemberView before, MemberView[] members)
    {
        MemberView member = members[before.Id - 1];
        if (before.Role is not null && member.Role is not null)
            CheckNothingIsTakenBack(before, member);
        if (member.Log != before.Log)
            CheckLogMatching(member, members);
        if (member.Leads && !before.Leads)
            history = CheckElection(history, member, members);
        if (!history.Committed.Contains(member.Committed))
            history = CheckCommit(history, member, members);
        foreach (MemberView leader in members)
        {
            // A later leader may replace what an earlier one has had acknowledged.
            if (leader.Leads && leader.State.Term == history.LeaderTerm)
                CheckMatches(leader, members);
        }
        if (member.Role is not (null or RaftRole.Follower))
            CheckOneChangeAtATime(member);
        return history;
    }

    /// <summary>Counts without Raft's own quorum code, which is under test.</summary>
    public static bool IsQuorum(TrackerConfig config, Func<ulong, bool> counts)
    {
        return IsMajority(config.Voters.Incoming) && (config.Voters.Outgoing.IsEmpty || IsMajority(config.Voters.Outgoing));

        bool IsMajority(IdSet voters) => 2 * voters.ToArray().Count(counts) > voters.Count;
    }

    private static void CheckNothingIsTakenBack(MemberView before, MemberView after)
    {
        (HardState earlier, HardState later) = (before.State, after.State);
        bool keepsVote = later.Term == earlier.Term && (earlier.Vote == RaftIds.None || later.Vote == earlier.Vote);
        Invariant.Holds((keepsVote || later.Term > earlier.Term) && later.Commit >= earlier.Commit, $"taken back: {earlier} by {later}");
        Invariant.Holds(!after.Leads || after.Log.Contains(before.Log), $"leader append-only: {after.Log} replaces {before.Log}");
    }

    private static void CheckLogMatching(MemberView member, MemberView[] members)
    {
        foreach (MemberView other in members)
        {
            for (ulong index = Math.Min(member.Log.Index, other.Log.Index); !other.Log.Contains(member.Log.UpTo(index)); index--)
            {
                Invariant.Holds(
                    member.Log.UpTo(index).Last.Term != other.Log.UpTo(index).Last.Term,
                    $"log matching: {member.Id} and {other.Id} have different logs up to {member.Log.UpTo(index)}");
            }
        }
    }

    private static History CheckElection(History history, MemberView leader, MemberView[] members)
    {
        ulong term = leader.State.Term;
        BigInteger terms = history.TermsWithLeader | (BigInteger.One << (int)term);
        Invariant.Holds(terms != history.TermsWithLeader, $"election safety: term {term} gets a second leader");
        Invariant.Holds(
            term < history.CommitTerm || leader.Log.Contains(history.Committed), $"leader completeness: it lacks {history.Committed}");
        Invariant.Holds(IsQuorum(leader.Config, id => MayHaveVoted(members[id - 1].Disk.State)), "votes: no quorum has saved its vote");
        return history with { TermsWithLeader = terms };

        bool MayHaveVoted(HardState saved) => saved.Term > term || (saved.Term == term && saved.Vote == leader.Id);
    }

    private static History CheckCommit(History history, MemberView member, MemberView[] members)
    {
        LogPrefix log = member.Committed;
        Invariant.Holds(log.Contains(history.Committed), $"state machine safety: {log} and {history.Committed} are both committed");
        if (log.Last.Term > BootstrapTerm)
        {
            Invariant.Holds(member.Leads && log.Last.Term == member.State.Term, $"commit rule: {member.Id} is not the leader of {log}");
            Invariant.Holds(IsQuorum(member.Config, id => members[id - 1].Disk.Log.Contains(log)), $"commit: no quorum has saved {log}");
        }
        return history with { Committed = log };
    }

    private static void CheckMatches(MemberView leader, MemberView[] members)
    {
        foreach ((ulong id, ulong index) in leader.Matches)
        {
            Invariant.Holds(
                members[id - 1].Disk.Log.Contains(leader.Log.UpTo(index)),
                $"match: {leader.Id} counts {leader.Log.UpTo(index)} as saved by {id}");
        }
    }

    /// <summary>A member that leads or campaigns has at most one unapplied change. Quorums two changes apart need not meet.</summary>
    private static void CheckOneChangeAtATime(MemberView member)
    {
        int changes = member.Log.ChangesAfter(member.AppliedIndex);
        Invariant.Holds(changes <= 1, $"one change at a time: {member.Id} is {member.Role} with {changes} unapplied changes");
    }
}
