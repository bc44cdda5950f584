using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>The rule that chooses the leader, and what the members report meanwhile.</summary>
public sealed class LeaderChoiceTests
{
    private static readonly TimeSpan s_forEver = TimeSpan.FromHours(1), s_slowSync = TimeSpan.FromMilliseconds(300);

    [Theory]
    [InlineData("slow disk", "has a slow disk: a write waits")]
    [InlineData("hung disk", null)]
    [InlineData("far", "sees slow links to")]
    [InlineData("starved", "is short of CPU")]
    [InlineData("cut", "sees no link between")]
    public void Leader_IsSick_HandsOverOnceAndIsReported(string sickness, string? report)
    {
        var cluster = new LoadedCluster();
        (SimMember sick, SimMember[] others, ulong term) = (cluster.Leader, cluster.Followers, cluster.Term);
        Sicken(cluster, sick, sickness);

        cluster.Load(5);

        cluster.AssertQuickAt(sickness is "far" or "starved" ? others : cluster.Members);
        cluster.Load(10);
        Assert.NotSame(sick, cluster.Leader);
        Assert.Equal(term + 1, cluster.Term);
        if (report is not null)
            Assert.Single(cluster.ListProblems(), problem => problem.Contains(report) && problem.Contains(sick.Name));
    }

    [Fact]
    public void Leader_WithAHungDiskAndACutLink_HandsOverToTheMemberInTheMiddle()
    {
        var cluster = new LoadedCluster();
        (SimMember sick, SimMember middle) = (cluster.Leader, cluster.Followers[1]);
        Sicken(cluster, sick, "hung disk");
        Sicken(cluster, sick, "cut");

        cluster.Load(6);

        Assert.Same(middle, cluster.Leader);
        cluster.AssertQuickAt(cluster.Members);
    }

    [Theory]
    [InlineData(200, 200, 200)]
    [InlineData(800, 400, 400)]
    [InlineData(5000, 0, 5000)] // The quick member could not win an election.
    [InlineData(40, 0, 0)]
    public void Leader_WithNobodyMuchBetter_Stays(int ownMilliseconds, int second, int third)
    {
        var cluster = new LoadedCluster();
        ulong term = cluster.Term;
        foreach ((SimMember machine, int sync) in cluster.Followers.Prepend(cluster.Leader).Zip([ownMilliseconds, second, third]).ToArray())
            machine.Delays.SlowDisk(TimeSpan.FromMilliseconds(sync));

        cluster.Load(30, rate: 5);

        Assert.Equal(term, cluster.Term);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Leader_WithASwitchOff_Stays(bool choosesLeader, bool olderSwitch)
    {
        var cluster = new LoadedCluster(
            (_, options) => options with { ChoosesLeader = choosesLeader, TransfersLeadershipOnSlowDisk = olderSwitch });
        SimMember leader = cluster.Leader;
        leader.Delays.StallDisk(s_forEver);

        cluster.Load(10);

        Assert.Same(leader, cluster.Leader);
    }

    [Fact]
    public void Leader_OneSyncTakesASecond_Stays()
    {
        var cluster = new LoadedCluster();
        ulong term = cluster.Term;
        cluster.Leader.Delays.StallDisk(TimeSpan.FromSeconds(1));

        cluster.Load(10);

        Assert.Equal(term, cluster.Term);
        Assert.Empty(cluster.ListProblems());
    }

    [Fact]
    public void Sickness_ThatFollowsTheLeader_MovesItEverMoreSeldom()
    {
        var cluster = new LoadedCluster();
        ulong term = cluster.Term;

        for (int seconds = 0; seconds < 120; seconds += 2)
        {
            SimMember leader = cluster.Leader;
            foreach (SimMember machine in cluster.Members)
                machine.Delays.SlowDisk(machine == leader ? s_slowSync : TimeSpan.Zero);
            cluster.Load(2, rate: 5);
        }

        Assert.InRange(cluster.Term - term, 3UL, 7UL);
        cluster.AssertEachPutAppliedOnce();
    }

    [Fact]
    public void Priority_ChoosesAmongTheHealthy_AndYieldsToAnOperatorForFiveMinutes()
    {
        var cluster = new LoadedCluster(static (i, options) => options with { LeaderPriority = i });
        (SimMember lowest, SimMember middle, SimMember preferred) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        cluster.Idle(20);
        Assert.Same(preferred, cluster.Leader);

        cluster.MoveLeaderTo(lowest);
        cluster.Idle(290);
        Assert.Same(lowest, cluster.Leader);
        cluster.Idle(20);
        Assert.Same(preferred, cluster.Leader);

        preferred.Delays.SlowDisk(s_slowSync);
        cluster.Load(200, rate: 2);
        Assert.Same(middle, cluster.Leader);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Successor_AtAStop_IsNotTheSmallThird(int third)
    {
        var cluster = new LoadedCluster((i, options) => options with { LeaderPriority = i == 2 ? 1 : i == third ? -1 : 0 });
        cluster.Idle(20);

        cluster.Members[2].Restart();
        cluster.Idle(0.4);

        Assert.Same(cluster.Members[1 - third], cluster.Leader);
    }

    [Fact]
    public void SmallThird_TheOnlyMemberWithAllEntries_LeadsAndThenHandsOver()
    {
        var cluster = new LoadedCluster(static (i, options) => options with { LeaderPriority = 1 - i });
        (SimMember first, SimMember second, SimMember third) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        cluster.Idle(20);
        second.Kill();
        cluster.Load(1);
        first.Kill();
        second.Boot(TimeSpan.Zero);

        cluster.Idle(5);
        Assert.Same(third, cluster.Leader);
        cluster.Idle(60);
        Assert.Same(second, cluster.Leader);
    }

    private static void Sicken(LoadedCluster cluster, SimMember machine, string sickness)
    {
        switch (sickness)
        {
            case "slow disk":
                machine.Delays.SlowDisk(s_slowSync);
                break;
            case "hung disk":
                machine.Delays.StallDisk(s_forEver);
                break;
            case "far":
                cluster.Network.MoveAway(machine, TimeSpan.FromMilliseconds(40));
                break;
            case "starved":
                machine.Delays.Starve(s_forEver);
                break;
            default:
                cluster.Cut(machine, cluster.Followers[0]);
                break;
        }
    }
}
