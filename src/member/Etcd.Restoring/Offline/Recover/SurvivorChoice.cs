using Etcd.Foundation.FailPoints;
using Etcd.Store.Membership;

namespace Etcd.Restoring.Offline.Recover;

/// <summary>Picks the survivor from which a cluster is recovered. Every machine that compares the same survivors picks the same.</summary>
public static class SurvivorChoice
{
    /// <summary>Raft's rule for elections: the last entry's term, then its index. A log that lacks something that another survivor
    /// knows to be committed comes after all that do not.</summary>
    /// <exception cref="OfflineException">They are of different clusters, or all are damaged.</exception>
    public static Survivor Choose(IReadOnlyList<Survivor> survivors)
    {
        if (survivors.FirstOrDefault(each => each.ClusterId != survivors[0].ClusterId) is { } other)
        {
            throw new OfflineException(
                $"{survivors[0].Title} is of cluster {survivors[0].ClusterId:x}, and {other.Title} is of cluster {other.ClusterId:x}",
                "give only members of the lost cluster. If one of the two has been recovered or restored already, start that one");
        }
        Planted.Bug("RecoveryTakesAnySurvivor", ref survivors, [survivors[0]]);
        return survivors.Where(static each => !each.IsDamaged)
            .OrderByDescending(each => survivors.Count(each.HasCommittedOf))
            .ThenByDescending(static each => (each.LastTerm, each.LastIndex))
            .ThenBy(static each => (each.HasLostEntries, each.MemberId))
            .FirstOrDefault()
            ?? throw new OfflineException(
                "no survivor has a sound database",
                "restore a backup with `etcdutl restore`. Without one, copy a survivor's directory and start it once with "
                + "--force-new-cluster: it corrects what it can, and names the keys that are damaged");
    }

    /// <summary>Whether the survivors prove that the chosen one lacks nothing. Old copies of their files prove nothing.</summary>
    public static bool HasEveryAcknowledgedWrite(SurvivorDirectory chosen, IEnumerable<Survivor> all) =>
        !chosen.HasUncommittedMembership && MeetEveryQuorum(
            all.Where(static each => !each.HasLostEntries && !each.IsDamaged).Select(static each => each.MemberId),
            [.. chosen.Members.Where(static member => !member.IsLearner).Select(static member => member.Id)]);

    /// <summary>Whether every quorum of the voters includes one of these members, so that one of their logs has each acknowledged
    /// write.</summary>
    public static bool MeetEveryQuorum(IEnumerable<ulong> memberIds, IReadOnlyCollection<ulong> voters) =>
        voters.Except(memberIds).Count() < ClusterView.QuorumOf(voters.Count);
}
