using Etcd.Server;
using Etcd.Server.Autopilot;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Network;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Tests.Autopilot;

/// <summary>Whole members on the virtual clock, with both flags on.</summary>
public sealed class AutopilotTests
{
    private const int DeadAfter = 20;

    private readonly Scheduler _scheduler = new(1, new Trace(null));
    private readonly Findings _findings = new();
    private readonly VirtualNetwork _network;
    private readonly List<SimMember> _machines = [];

    public AutopilotTests() => _network = new VirtualNetwork(_scheduler, SimRandom.For(1, "network"));

    private SimMember Leader => _machines.First(static each => each.Running is { } member && member.LeaderId == member.MemberId);

    private SimMember[] Followers => [.. _machines.Where(each => each != Leader && each.Running is not null)];

    private (int Voters, int Learners) Counts =>
        (Leader.Running!.Cluster.Current.Voters.Count(), Leader.Running.Cluster.Current.Members.Count(static member => member.IsLearner));

    [Fact]
    public void Learners_JoinOneAfterTheOther_AreEachPromoted()
    {
        Begin(1);
        for (int voters = 1; voters < 3; voters++)
        {
            SimMember learner = AddLearner();
            Run(DeadAfter / 2);
            Assert.Equal((voters, 1), Counts);
            learner.Boot(TimeSpan.Zero);
            Run(4);
            Assert.Equal((voters, 1), Counts);
            Run(10);
            Assert.Equal((voters + 1, 0), Counts);
        }
    }

    [Fact]
    public void Standby_IsNeitherPromotedNorRemoved()
    {
        Begin(3);
        SimMember standby = AddLearner();
        _machines.ForEach(machine => machine.Options.Autopilot.StandbyLearners = [standby.Name]);
        standby.Boot(TimeSpan.Zero);
        Run(DeadAfter);
        Assert.Equal((3, 1), Counts);
        standby.Kill();
        Run(2 * DeadAfter);
        Assert.Equal((3, 1), Counts);
    }

    [Fact]
    public void Learner_ItsDiskIsStalled_IsPromotedOnlyAfterwards()
    {
        Begin(3);
        SimMember learner = AddLearner();
        learner.Started += machine => machine.Delays.StallDisk(TimeSpan.FromSeconds(2 * DeadAfter));
        learner.Boot(TimeSpan.Zero);
        Run(2 * DeadAfter);
        Assert.Equal((3, 1), Counts);
        Run(20);
        Assert.Equal((4, 0), Counts);
    }

    [Fact]
    public void Learner_TheLeaderDiesBeforeItsPromotion_IsPromotedByTheNextAndReplacesIt()
    {
        Begin(3);
        AddLearner().Boot(TimeSpan.Zero);
        Run(4);
        SimMember first = Leader;
        first.Kill();
        Run(14);
        Assert.Equal((4, 0), Counts);
        Run(DeadAfter + 5);
        Assert.Equal((3, 0), Counts);
        Assert.True(Leader.Running!.Cluster.Current.IsRemoved(first.MemberId));
    }

    [Fact]
    public void Voters_DieOneAfterTheOther_AreRemovedDownToThree()
    {
        Begin(5);
        Array.ForEach(Followers[..2], static machine => machine.Kill());
        Run(DeadAfter - 2);
        Assert.Equal((5, 0), Counts);
        Run(10);
        Assert.Equal((4, 0), Counts);
        Run(DeadAfter);
        Assert.Equal((3, 0), Counts);
        Followers[0].Kill();
        Run(3 * DeadAfter);
        Assert.Equal((3, 0), Counts);
    }

    [Fact]
    public void Voter_IsDownBrieflyAgainAndAgainWhileClocksJump_Stays()
    {
        Begin(4);
        SimMember flapping = Followers[0];
        for (int time = 0; time < 4; time++)
        {
            flapping.Kill();
            Run(3);
            Leader.JumpClock(TimeSpan.FromDays(time % 2 == 0 ? 400 : -400));
            Run(DeadAfter / 2);
            flapping.Boot(TimeSpan.Zero);
            Run(3);
        }
        Assert.Equal((4, 0), Counts);
    }

    [Fact]
    public void Leader_IsCutOffOrFrozenForLong_RemovesNobody()
    {
        Begin(5);
        SimMember cut = Leader;
        foreach (SimMember other in Followers)
        {
            _network.Cut(cut, other);
            _network.Cut(other, cut);
        }
        Run(DeadAfter - 5);
        _network.MendAll();
        Run(5);
        _machines.ForEach(static machine => machine.Delays.Pause(TimeSpan.FromSeconds(5 * DeadAfter)));
        Run((5 * DeadAfter) + 10);
        Assert.Equal((5, 0), Counts);
    }

    private void Begin(int voters)
    {
        for (int i = 0; i < voters; i++)
            AddMachine(World.InitialCluster(voters), joins: false).Boot(TimeSpan.FromMilliseconds(i + 1));
        Run(10);
    }

    private SimMember AddMachine(string initialCluster, bool joins)
    {
        var settings = new MemberOptions
        {
            DataDirectory = "/data",
            InitialCluster = initialCluster,
            JoinExisting = joins,
            WalSegmentBytes = 64 << 10,
            SnapshotCount = 3,
            SnapshotCatchUpEntries = 1,
            Autopilot = new AutopilotOptions { PromotesLearners = true, RemovesDeadAfter = TimeSpan.FromSeconds(DeadAfter) },
        };
        _machines.Add(new SimMember(_scheduler, _network, _machines.Count, World.For(_machines.Count, settings), _findings, seed: 1));
        return _machines[^1];
    }

    /// <returns>Its machine, not started.</returns>
    private SimMember AddLearner()
    {
        var add = new MembershipRequest(MembershipAction.AddLearner, 0, [World.PeerUrl(_machines.Count)]);
        SimMember leader = Leader;
        leader.Process!.Soon("add", () => _ = leader.Running!.ChangeMembershipAsync(add, CancellationToken.None).AsTask());
        Run(1);
        return AddMachine(World.InitialCluster(_machines.Count + 1), joins: true);
    }

    private void Run(int seconds)
    {
        _scheduler.RunUntil(_scheduler.Now + TimeSpan.FromSeconds(seconds));
        Assert.Empty(_findings.All);
    }
}
