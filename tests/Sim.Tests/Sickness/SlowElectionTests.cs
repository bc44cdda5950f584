using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>Elections with a member whose syncs take longer than the election timeout.</summary>
public sealed class SlowElectionTests
{
    /// <summary>After a crash it would win the same term again, and write other entries at the same indexes.</summary>
    [Fact]
    public void Candidate_WhoseTermIsNotSaved_IsNotElected()
    {
        var cluster = new LoadedCluster(static (_, options) => options with { ChoosesLeader = false });
        (SimMember leader, SimMember hung) = (cluster.Leader, cluster.Followers[0]);
        hung.Delays.StallDisk(TimeSpan.FromHours(1));

        leader.Process!.Soon("move", () => _ = leader.Running!.MoveLeaderAsync(hung.MemberId, default).AsTask());
        cluster.Idle(3);

        Assert.Same(leader, cluster.Leader);
        cluster.AssertQuickAt(leader);
    }

    [Theory]
    [InlineData(0, 3000)]
    [InlineData(3000, 0)]
    [InlineData(2000, 2000)]
    [InlineData(1500, 4000)]
    public void Survivors_WithSlowDisks_ElectALeaderAndKeepIt(int firstMilliseconds, int second)
    {
        var cluster = new LoadedCluster();
        (SimMember lost, SimMember[] survivors) = (cluster.Leader, cluster.Followers);
        survivors[0].Delays.SlowDisk(TimeSpan.FromMilliseconds(firstMilliseconds));
        survivors[1].Delays.SlowDisk(TimeSpan.FromMilliseconds(second));

        lost.Kill();
        cluster.Idle(90);

        Assert.Contains(cluster.Leader, survivors);
        ulong term = cluster.Term;
        cluster.Idle(20);
        Assert.Equal(term, cluster.Term);
    }
}
