using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>A leader tries to hand over to a member that does not respond, and stays.</summary>
public sealed class FailedTransferTests
{
    [Fact]
    public void Lease_ThatExpiresMeanwhile_EndsSoonAfterwards()
    {
        var cluster = new LoadedCluster();
        (SimMember leader, SimMember target) = (cluster.Leader, cluster.Followers[0]);
        byte[] grant = new LeaseGrantRequest { ID = 77, TTL = 2 }.ToByteArray();
        cluster.Ask(leader, member => member.ProposeAsync(RequestKind.LeaseGrant, grant, Identity.None, CancellationToken.None));
        cluster.Idle(1.9);

        target.Delays.Pause(TimeSpan.FromSeconds(10));
        leader.Process!.Soon("move leader", () => _ = leader.Running!.MoveLeaderAsync(target.MemberId, CancellationToken.None).AsTask());
        cluster.Idle(0.8);
        Assert.NotNull(leader.Running!.Leases.KeysOf(77));
        cluster.Idle(1.2);

        Assert.Null(leader.Running.Leases.KeysOf(77));
    }
}
