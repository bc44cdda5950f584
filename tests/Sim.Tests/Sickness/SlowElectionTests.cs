using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>An election that needs the vote of a member whose syncs take longer than the election timeout.</summary>
public sealed class SlowElectionTests
{
    [Theory]
    [InlineData(0, 3000)]
    [InlineData(3000, 0)]
    [InlineData(2000, 2000)]
    [InlineData(1500, 4000)]
    public void Survivors_WithSlowDisks_ElectALeaderAndKeepIt(int firstMilliseconds, int second)
    {
        var cluster = new LoadedCluster();
        (SimMember lost, SimMember[] survivors) = (cluster.Leader, cluster.Followers);
        survivors[0].SlowDisk(TimeSpan.FromMilliseconds(firstMilliseconds));
        survivors[1].SlowDisk(TimeSpan.FromMilliseconds(second));

        lost.Kill();
        cluster.Idle(45);

        Assert.Contains(cluster.Leader, survivors);
        ulong term = cluster.Term;
        cluster.Idle(20);
        Assert.Equal(term, cluster.Term);
    }
}
