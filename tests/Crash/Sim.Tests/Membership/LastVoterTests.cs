using Etcd.Protocol.Raft;
using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Tests.Sickness;

namespace Etcd.Simulation.Tests.Membership;

/// <summary>Two voters become one, and the removed member never returns.</summary>
public sealed class LastVoterTests
{
    private readonly LoadedCluster _cluster = new();

    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(3000, false)]
    public void PowerCut_AsSoonAsAMemberKnowsOfTheRemoval_TheOtherLeadsAlone(int syncMs, bool removesLeader)
    {
        _cluster.Idle(6);
        (SimMember leader, SimMember[] followers) = (_cluster.Leader, _cluster.Followers);
        Remove(followers[0]);
        _cluster.Idle(6);
        (SimMember last, SimMember leaving) = removesLeader ? (followers[1], leader) : (leader, followers[1]);
        last.Delays.SlowDisk(TimeSpan.FromMilliseconds(syncMs));
        leaving.Delays.SlowDisk(TimeSpan.FromMilliseconds(syncMs));

        Remove(leaving);
        last.CutPower();
        leaving.Kill();

        last.Heal();
        _cluster.Idle(10);
        Assert.Same(last, _cluster.Leader);
    }

    [Fact]
    public void PowerCut_SoonAfterTheLeaderHasRemovedItself_TheOtherLeadsAlone()
    {
        (SimMember leader, SimMember last) = RemoveLeaderWithoutHandOver();

        _cluster.Idle(0.1);
        last.CutPower();
        leader.Kill();

        last.Heal();
        _cluster.Idle(10);
        Assert.Same(last, _cluster.Leader);
    }

    [Fact]
    public void PowerCut_BeforeTheOtherKnowsOfTheLeadersRemoval_IsRepairedByForceNewCluster()
    {
        (SimMember leader, SimMember last) = RemoveLeaderWithoutHandOver();
        long revision = leader.Running!.Kv.CurrentRevision;
        last.CutPower();
        leader.Kill();
        last.Heal();
        _cluster.Idle(10);
        Assert.False(last.Running!.HasLeader);

        last.ForcesNewCluster = true;
        last.Restart();

        _cluster.Idle(10);
        Assert.Equal((last, revision), (_cluster.Leader, last.Running.Kv.CurrentRevision));
    }

    /// <summary>As Go's etcd does, the follower forwards the removal as it is.</summary>
    private (SimMember Leader, SimMember Last) RemoveLeaderWithoutHandOver()
    {
        _cluster.Load(6);
        (SimMember leader, SimMember[] followers) = (_cluster.Leader, _cluster.Followers);
        Remove(followers[0]);
        _cluster.Idle(6);
        byte[] removal = ConfChangeCodec.Encode(new ConfChange(1, ConfChangeType.RemoveNode, leader.MemberId, default), dialect: default);
        var proposal = new Message
        {
            Type = MessageType.Prop,
            From = followers[1].MemberId,
            To = leader.MemberId,
            Entries = [new Entry { Type = EntryType.ConfChange, Data = removal }],
        };
        leader.IsBeingRemoved = true;
        _cluster.Network.MoveAway(leader, TimeSpan.FromMilliseconds(10));
        followers[1].Process!.Soon("forward", () => followers[1].Port!.Send(proposal));
        WaitUntilRemoved(leader);
        return (leader, followers[1]);
    }

    private void Remove(SimMember machine)
    {
        (SimMember leader, machine.IsBeingRemoved) = (_cluster.Leader, true);
        var request = new MembershipRequest(MembershipAction.Remove, machine.MemberId, []);
        leader.Process!.Soon("remove", () => _ = leader.Running!.ChangeMembershipAsync(request, CancellationToken.None).AsTask());
        WaitUntilRemoved(machine);
    }

    private void WaitUntilRemoved(SimMember machine)
    {
        for (int ms = 0; !_cluster.Members.Any(each => each.Running?.Cluster.Current.IsRemoved(machine.MemberId) == true); ms++)
        {
            Assert.True(ms < 30_000, "it is not removed");
            _cluster.Idle(0.001);
        }
    }
}
