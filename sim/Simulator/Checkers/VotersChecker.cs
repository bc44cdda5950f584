using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Raft;
using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>Raft counts the voters and learners that its member has applied. With others, a minority could commit.</summary>
internal static class VotersChecker
{
    public static async Task CheckAsync(SimMember machine, Member member, Findings findings)
    {
        (ulong index, ConfState applied) = (member.AppliedIndex, member.Cluster.Current.ConfState);
        try
        {
            RaftStatus raft = await member.RaftStatusAsync(CancellationToken.None);
            bool isSettled = raft.Basic.AppliedIndex == index && raft.Basic.HardState.Commit == index;
            if (isSettled && !(raft.Config.Voters.SequenceEqual(applied.Voters) && raft.Config.Learners.SequenceEqual(applied.Learners)))
                findings.Add("wrong voters", $"at {index}, {machine.Name} counts {RaftNames.Of(raft.Config)}, not {RaftNames.Of(applied)}");
        }
        catch (EtcdException)
        {
            // The member has stopped.
        }
    }
}
