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

    private void Remove(SimMember machine)
    {
        (SimMember leader, machine.IsBeingRemoved) = (_cluster.Leader, true);
        var request = new MembershipRequest(MembershipAction.Remove, machine.MemberId, []);
        leader.Process!.Soon("remove", () => _ = leader.Running!.ChangeMembershipAsync(request, CancellationToken.None).AsTask());
        for (int ms = 0; !_cluster.Members.Any(each => each.Running?.Cluster.Current.IsRemoved(machine.MemberId) == true); ms++)
        {
            Assert.True(ms < 30_000, "it is not removed");
            _cluster.Idle(0.001);
        }
    }
}
