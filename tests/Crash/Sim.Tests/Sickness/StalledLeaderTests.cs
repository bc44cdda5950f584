using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Simulation.Tests.Sickness;

/// <summary>A leader commits entries that it has not applied yet, and its followers acknowledge them to their clients.</summary>
public sealed class StalledLeaderTests
{
    private const long Lease = 7;

    [Fact]
    public void TimeToLive_LeaseThatAFollowerHasGranted_IsFound()
    {
        var cluster = new LoadedCluster();
        cluster.Leader.Delays.StallApply(TimeSpan.FromMilliseconds(400));
        Grant(cluster, seconds: 600);

        var found = cluster.Ask(cluster.Leader, static member => member.LeaseTimeToLiveAsync(Lease, withKeys: false, default));

        Assert.Equal(600, found?.GrantedSeconds);
    }

    /// <summary>Its successor may have granted or renewed the lease.</summary>
    [Fact]
    public void TimeToLive_ForwardedToALeaderWithoutAQuorum_GetsNoVerdict()
    {
        var cluster = new LoadedCluster();
        SimMember leader = cluster.Leader;
        Array.ForEach(cluster.Followers, follower => cluster.Cut(leader, follower));

        var found = cluster.Ask(leader, static member => member.PeerAnswers.LeaseTimeToLiveHereAsync(Lease, withKeys: false, default));

        Assert.False(found.Answered);
    }

    [Fact]
    public void Promote_LearnerThatAFollowerHasAdded_IsFound()
    {
        var cluster = new LoadedCluster();
        cluster.Idle(5);
        cluster.Leader.Delays.StallApply(TimeSpan.FromMilliseconds(400));
        var promotion = new MembershipRequest(MembershipAction.Promote, AddLearner(cluster), []);

        EtcdException rejection =
            Assert.Throws<EtcdException>(() => cluster.Ask(cluster.Leader, member => member.ChangeMembershipAsync(promotion, default)));

        Assert.Same(EtcdError.LearnerNotReady, rejection.Error);
    }

    [Fact]
    public void Lease_WhileTheLeaderCannotRenewIt_Lives_AndExpiresAfterwards()
    {
        var cluster = new LoadedCluster(static (_, options) => options with { ChoosesLeader = false });
        SimMember follower = cluster.Followers[0];
        Grant(cluster, seconds: 3);
        cluster.Idle(0.1);
        cluster.Leader.Delays.StallApply(TimeSpan.FromSeconds(10));
        cluster.Call(follower);

        cluster.Idle(10);
        Assert.Equal(3, cluster.Ask(follower, static member => member.RenewLeaseAsync(Lease, default)));

        cluster.Idle(4.5);
        Assert.Equal(0, follower.Running!.Leases.Count);
    }

    /// <summary>A membership change is applied only when it is on this member's disk.</summary>
    [Fact]
    public void Leader_ThatAppliesNothing_IsReplacedWhateverItsTenure()
    {
        var cluster = new LoadedCluster();
        for (int change = 0; change < 5; change++)
            cluster.MoveLeaderTo(cluster.Followers[0]);
        SimMember hung = cluster.Leader;
        hung.Delays.StallDisk(TimeSpan.FromHours(1));
        AddLearner(cluster);

        cluster.Idle(6);

        Assert.NotSame(hung, cluster.Leader);
    }

    private static ulong AddLearner(LoadedCluster cluster)
    {
        var request = new MembershipRequest(MembershipAction.AddLearner, 0, [World.PeerUrl(3)]);
        return cluster.Ask(cluster.Followers[0], member => member.ChangeMembershipAsync(request, default))
            .Single(static member => member.IsLearner).Id;
    }

    private static void Grant(LoadedCluster cluster, long seconds)
    {
        byte[] request = new LeaseGrantRequest { ID = Lease, TTL = seconds }.ToByteArray();
        ApplyResult result =
            cluster.Ask(cluster.Followers[0], member => member.ProposeAsync(RequestKind.LeaseGrant, request, Identity.None, default));
        Assert.Null(result.Error);
    }
}
