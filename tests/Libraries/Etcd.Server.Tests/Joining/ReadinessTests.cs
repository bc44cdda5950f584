using Etcd.Protocol.Raft;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Joining;

/// <summary>What a member without a quorum may serve.</summary>
public sealed class ReadinessTests
{
    [Fact]
    public async Task Member_ThatNeverMetItsCluster_HasNothingToServe()
    {
        await using var cluster = new TestCluster();
        Member alone = await cluster.StartOneAsync("a", Backups.Three);
        await Wait.UntilAsync(() => alone.AppliedIndex == 3, "its first configuration is not applied");
        Assert.Equal(Readiness.Starting, alone.Readiness);
    }

    [Fact]
    public async Task Survivor_WithItsWholeLogApplied_IsReadable()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        string name = await FollowerAsync(cluster);
        await cluster[name].PutSoonAsync("k");
        Member survivor = await RestartAloneAsync(cluster, name);
        await Wait.UntilAsync(() => survivor.Readiness == Readiness.Readable, "it is not readable");
        Assert.Equal(2, survivor.Kv.CurrentRevision);
    }

    /// <summary>It cannot know whether it has shown that entry: the commit index is not synced.</summary>
    [Fact]
    public async Task Survivor_WithAnEntryThatMayBeCommitted_OnlyHasData()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        string name = await FollowerAsync(cluster);
        Member follower = cluster[name], leader = await cluster.WaitForLeaderAsync();
        await follower.PutSoonAsync("k");
        ulong committed = follower.AppliedIndex, acknowledged = 0;
        cluster.Network.Loses = message =>
        {
            if (message is { Type: MessageType.AppResp, Reject: false } && message.From == follower.MemberId)
                Volatile.Write(ref acknowledged, message.Index);
            return message.Type == MessageType.AppResp;
        };
        _ = leader.PutAsync("undecided");
        await Wait.UntilAsync(() => Volatile.Read(ref acknowledged) > committed, "the entry does not arrive");
        Member survivor = await RestartAloneAsync(cluster, name);
        await Wait.UntilAsync(() => survivor.AppliedIndex >= committed, "it does not apply its log");
        Assert.Equal(Readiness.HasData, survivor.Readiness);
    }

    private static async Task<string> FollowerAsync(TestCluster cluster)
    {
        Member leader = await cluster.WaitForLeaderAsync();
        return cluster.Running.First(pair => pair.Value != leader).Key;
    }

    private static async Task<Member> RestartAloneAsync(TestCluster cluster, string name)
    {
        await cluster.StopAsync(name);
        foreach (string other in cluster.Running.Keys.ToArray())
            await cluster.StopAsync(other);
        return await cluster.StartOneAsync(name, "");
    }
}
