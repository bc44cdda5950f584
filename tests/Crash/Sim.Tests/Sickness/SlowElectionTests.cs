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

    /// <remarks>The simulator also delays the steps of a slow log that sync nothing, such as those with a pre-vote. If both delays are
    /// long and differ, it is chance when a round of pre-votes succeeds. The number of terms does not depend on that.</remarks>
    [Theory]
    [InlineData(0, 3000, 90)]
    [InlineData(3000, 0, 90)]
    [InlineData(2000, 2000, 90)]
    [InlineData(1500, 4000, 900)]
    public void Survivors_WithSlowDisks_ElectALeaderAndKeepIt(int firstMilliseconds, int second, int seconds)
    {
        var cluster = new LoadedCluster();
        (SimMember lost, SimMember[] survivors) = (cluster.Leader, cluster.Followers);
        survivors[0].Delays.SlowDisk(TimeSpan.FromMilliseconds(firstMilliseconds));
        survivors[1].Delays.SlowDisk(TimeSpan.FromMilliseconds(second));

        ulong before = cluster.Term;
        lost.Kill();
        cluster.Idle(seconds);

        Assert.Contains(cluster.Leader, survivors);
        ulong term = cluster.Term;
        Assert.InRange(term, before + 1, before + 5);
        cluster.Idle(20);
        Assert.Equal(term, cluster.Term);
    }
}
