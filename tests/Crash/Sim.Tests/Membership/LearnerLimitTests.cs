using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Tests.Archiving;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Tests.Membership;

/// <summary>A membership entry has one result, whatever <c>--max-learners</c> is at each member and each start.</summary>
public sealed class LearnerLimitTests
{
    /// <summary>It takes no snapshot, so each start replays every change.</summary>
    private readonly ArchivingCluster _cluster = new(settings: static (_, options) => options with { SnapshotCount = 10_000 });

    [Fact]
    public void AdviceToRaiseTheLimit_IsFollowed_EveryMemberRestartsAndTheArchiveRestores()
    {
        _cluster.Write(6);
        _cluster.Join();
        Assert.Same(EtcdError.TooManyLearners, Assert.Throws<EtcdException>(() => _cluster.Join()).Error);

        RestartAll(limit: 2);
        _cluster.Join();
        RestartAll(limit: 2);
        RestartAll(limit: 1);
        _cluster.Write(1);

        Assert.Equal(2, AssertOneMembership().ConfState.Learners.Count);
        _cluster.AssertWholeAndCurrent();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Limits_DrawnForEachStart_LeaveOneMembership(int seed)
    {
        var random = new Random(seed);
        _cluster.Write(6);
        for (int round = 0; round < 12; round++)
        {
            Restart(_cluster.Members[random.Next(3)], limit: random.Next(4));
            IReadOnlyList<ulong> learners = AssertOneMembership().ConfState.Learners;
            MembershipRequest Draw() => learners.Count > 0 && random.Next(3) == 0
                ? new(MembershipAction.Remove, learners[random.Next(learners.Count)], [])
                : new(MembershipAction.AddLearner, 0, [World.PeerUrl(10 + random.Next(5))]);

            // The requests race, so the log gets some that apply must reject.
            foreach (SimMember machine in _cluster.Members)
                machine.Process!.Soon("change", () => _ = machine.Running!.ChangeMembershipAsync(Draw(), default).AsTask());
            _cluster.Write(1);
        }

        Assert.NotEmpty(AssertOneMembership().Removed);
        _cluster.AssertWholeAndCurrent();
    }

    private void RestartAll(int limit)
    {
        foreach (SimMember machine in _cluster.Members)
            Restart(machine, limit);
    }

    private void Restart(SimMember machine, int limit)
    {
        machine.Kill();
        machine.Options.MaxLearners = limit;
        machine.Boot(TimeSpan.FromMilliseconds(1));
        _cluster.Idle(8);
    }

    /// <summary>Compares the member list, raft's configuration and the v2 index, which counts each accepted change.</summary>
    private ClusterView AssertOneMembership()
    {
        Member first = _cluster.Members[0].Running!;
        ClusterView expected = first.Cluster.Current;
        Assert.All(_cluster.Members, machine =>
        {
            Assert.Equal(expected.ConfState, machine.Running!.Cluster.Current.ConfState);
            Assert.Equal(expected.ConfState, _cluster.Call(machine, static member => member.RaftStatusAsync(default)).Config);
            Assert.Equal(first.Rooms.V2.Index, machine.Running.Rooms.V2.Index);
        });
        return expected;
    }
}
