using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Google.Protobuf;

namespace Etcd.Server.Tests.Clusters;

/// <summary>Three members in one process.</summary>
public sealed class ReplicationTests
{
    [Fact]
    public async Task Writes_ThroughEveryMember_ReachAll()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        foreach (string name in new[] { "a", "b", "c" })
        {
            for (int i = 0; i < 20; i++)
                await cluster[name].PutSoonAsync($"{name}{i}");
        }
        Assert.Equal(61, cluster.Running.Values.Max(static m => m.Kv.CurrentRevision));
        await cluster.AssertSameStateAsync();
        Assert.All(cluster.Running.Values, static member => Assert.Equal(3, member.Cluster.Current.Members.Count(static m => m.IsStarted)));
        Assert.All(cluster.Running.Values, static member => Assert.Equal("3.7.0", member.Cluster.Current.Version.ToString()));
    }

    /// <summary>A linearizable read through a follower sees every write that was acknowledged anywhere before.</summary>
    [Fact]
    public async Task ReadBarrier_ThroughAFollower_SeesWhatWasAcknowledgedElsewhere()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member[] followers = [.. cluster.Running.Values.Where(member => member != leader)];
        for (int i = 0; i < 30; i++)
        {
            long revision = await leader.PutSoonAsync("k", $"{i}");
            Member follower = followers[i % 2];
            await follower.ReadBarrierAsync(CancellationToken.None);
            Assert.True(follower.Kv.CurrentRevision >= revision);
        }
    }

    [Fact]
    public async Task Leader_Stopped_IsReplacedAndCatchesUpAfterItsReturn()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        string name = cluster.Running.Single(pair => pair.Value == leader).Key;
        await leader.PutAsync("before");
        await cluster.StopAsync(name);
        Member next = await cluster.WaitForLeaderAsync();
        for (int i = 0; i < 10; i++)
            await next.PutSoonAsync($"while-away-{i}");
        Member returned = await cluster.StartOneAsync(name, "");
        await returned.Ready;
        await returned.PutSoonAsync("after");
        await cluster.AssertSameStateAsync();
        Assert.Equal(13, returned.Kv.CurrentRevision);
    }

    [Fact]
    public async Task All_StoppedAndStarted_KeepEverything()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        for (int i = 0; i < 10; i++)
            await cluster["b"].PutSoonAsync($"k{i}");
        await cluster.AssertSameStateAsync();
        uint hash = cluster["a"].Hash();
        foreach (string name in new[] { "a", "b", "c" })
            await cluster.StopAsync(name);
        foreach (string name in new[] { "a", "b", "c" })
            await cluster.StartOneAsync(name, "");
        await Task.WhenAll(cluster.Running.Values.Select(static member => member.Ready));
        await cluster.AssertSameStateAsync();
        Assert.Equal(hash, cluster["c"].Hash());
    }

    [Fact]
    public async Task Quorum_Lost_FailsWritesAndReadsButNotLocalOnes()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { HeartbeatInterval = TimeSpan.FromMilliseconds(20), ElectionTimeout = TimeSpan.FromMilliseconds(200) } };
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
        cluster.Network.Loses = static _ => true; // Silently, so the write is still sent.
        EtcdException write = await Assert.ThrowsAsync<EtcdException>(() => cluster["a"].PutAsync("lost"));
        Assert.Equal(StatusCode.Unavailable, write.Error.Code);
        Assert.StartsWith("etcdserver: request timed out", write.Error.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<EtcdException>(() => cluster["a"].ReadBarrierAsync(CancellationToken.None).AsTask());
        Assert.Equal(2, cluster["a"].Kv.CurrentRevision);
        cluster.Network.Loses = static _ => false;
        await cluster["a"].PutSoonAsync("found");
        await cluster.AssertSameStateAsync();
    }

    [Fact]
    public async Task MoveLeader_ToAnother_Succeeds()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member target = cluster.Running.Values.First(member => member != leader);
        EtcdException notLeader = await Assert.ThrowsAsync<EtcdException>(() => target.MoveLeaderAsync(leader.MemberId, CancellationToken.None).AsTask());
        Assert.Same(EtcdError.NotLeader, notLeader.Error);
        EtcdException unknown = await Assert.ThrowsAsync<EtcdException>(() => leader.MoveLeaderAsync(12345, CancellationToken.None).AsTask());
        Assert.Same(EtcdError.BadLeaderTransferee, unknown.Error);
        await leader.MoveLeaderAsync(target.MemberId, CancellationToken.None);
        Assert.Same(target, await cluster.WaitForLeaderAsync());
    }

    /// <summary>Only the leader's lessor counts; a follower asks it.</summary>
    [Fact]
    public async Task Leases_ThroughAFollower_AreTheLeaders()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member follower = cluster.Running.Values.First(member => member != leader);
        var grant = new LeaseGrantRequest { ID = 7, TTL = 60 };
        Assert.Null((await follower.ProposeAsync(RequestKind.LeaseGrant, grant.ToByteArray(), Identity.None, CancellationToken.None)).Error);
        Assert.Equal(60, await follower.RenewLeaseAsync(7, CancellationToken.None));
        Assert.Equal(0, await follower.RenewLeaseAsync(8, CancellationToken.None));
        Assert.Equal(60, (await follower.LeaseTimeToLiveAsync(7, withKeys: false, CancellationToken.None))!.Value.GrantedSeconds);
        Assert.Null(await follower.PeerAnswers.RenewLeaseHereAsync(7, CancellationToken.None)); // It does not ask on.

        int responses = 0;
        cluster.Network.BeforeResponse = token => Task.Delay(++responses == 1 ? Timeout.Infinite : 0, token); // The first one is lost.
        Assert.Equal(60, await follower.RenewLeaseAsync(7, CancellationToken.None));
    }

    [Fact]
    public async Task Leases_ThatRunOut_AreRevokedByWhoeverLeads()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        var grant = new LeaseGrantRequest { ID = 7, TTL = 1 };
        Assert.Null((await leader.ProposeAsync(RequestKind.LeaseGrant, grant.ToByteArray(), Identity.None, CancellationToken.None)).Error);
        await cluster.StopAsync(cluster.Running.Single(pair => pair.Value == leader).Key);
        await Wait.UntilAsync(() => cluster.Running.Values.All(static member => member.Leases.KeysOf(7) is null), "the lease lives on");
    }
}
