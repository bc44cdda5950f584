using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Checkers;

/// <summary>A response that speaks for the cluster needs word from a quorum, sent after the call began. A member that responds sooner
/// would also do so after it was replaced as the leader, which few runs could show.</summary>
internal sealed class ConfirmationChecker(World world)
{
    private readonly Dictionary<ulong, TimeSpan> _lastWord = [];

    /// <summary>One of raft's messages has arrived.</summary>
    public void Delivered(ulong sender, TimeSpan sentAt)
    {
        if (sentAt > _lastWord.GetValueOrDefault(sender))
            _lastWord[sender] = sentAt;
    }

    public void Check(SimMember machine, string method, TimeSpan began)
    {
        if (!IsConfirmed(world.States.Cluster) && !IsConfirmed(world.States.FormerCluster))
            world.Findings.Add("not confirmed by a quorum", $"{machine.Name} responds to {method}, which began at {began}");

        bool IsConfirmed(ClusterView cluster) => cluster.Voters.Count() == 1
            || cluster.Voters.Count(one => one.Id == machine.MemberId || _lastWord.GetValueOrDefault(one.Id) >= began) >= cluster.Quorum;
    }
}
