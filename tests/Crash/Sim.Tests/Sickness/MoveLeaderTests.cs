using Etcd.Protocol.Errors;
using Etcd.Simulation.Cluster;

namespace Etcd.Simulation.Tests.Sickness;

public sealed class MoveLeaderTests
{
    /// <summary>Before etcdctl's deadline, whose advice is to wait longer.</summary>
    [Fact]
    public void MoveLeader_ToAMemberThatIsDown_FailsBeforeTheRequestTimeout()
    {
        var cluster = new LoadedCluster();
        (SimMember leader, SimMember target) = (cluster.Leader, cluster.Followers[0]);
        target.Kill();
        Task? moving = null;

        leader.Process!.Soon("move", () => moving = leader.Running!.MoveLeaderAsync(target.MemberId, default).AsTask());
        cluster.Idle(leader.Options.RequestTimeout.TotalSeconds / 2);

        Assert.Same(EtcdError.LeaderTransferTimeout, Assert.IsType<EtcdException>(moving?.Exception?.InnerException).Error);
    }
}
