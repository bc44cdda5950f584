using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Store.Membership;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Clusters;

public sealed class LeaderChangeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ReadAndWrite_SentToALeaderThatFallsSilent_FailOnlyIfSwitchedOff(bool waits)
    {
        await using var cluster = new TestCluster { Settings = options => options with { WaitsForNextLeader = waits } };
        (Member leader, Member client) = await StartAsync(cluster);
        cluster.Network.Loses = message => message.From == leader.MemberId || message.To == leader.MemberId;

        (Task read, Task write) = (client.ReadBarrierAsync(CancellationToken.None).AsTask(), client.PutAsync("k"));

        Assert.Equal(waits ? null : EtcdError.LeaderChanged, ((EtcdException?)await Record.ExceptionAsync(() => read))?.Error);
        Assert.Equal(waits, await Record.ExceptionAsync(() => write) is null);
    }

    [Fact]
    public async Task Write_ToALeaderThatCannotBeAskedForItsFeatures_IsApplied()
    {
        await using var cluster = new TestCluster();
        (_, Member follower) = await StartAsync(cluster);
        string name = cluster.Running.Single(one => one.Value == follower).Key;
        await cluster.StopAsync(name);
        cluster.Network.BlocksQuestions = static _ => true;

        Member restarted = await cluster.StartOneAsync(name, TestCluster.InitialCluster("a", "b", "c"));

        Assert.Equal(2, await restarted.PutAsync("k"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Remove_TheLeader_HandsOverFirst(bool isAskedItself)
    {
        await using var cluster = new TestCluster { Settings = static options => options with { StrictReconfigCheck = false } };
        (Member leader, Member follower) = await StartAsync(cluster);
        ulong term = follower.RaftTerm;
        // It never gets the entry of its removal.
        cluster.Network.Loses = message =>
            message.To == leader.MemberId && message.Entries.Any(static entry => entry.Type != EntryType.Normal);

        IReadOnlyList<StoredMember> left = await (isAskedItself ? leader : follower)
            .ChangeMembershipAsync(new MembershipRequest(MembershipAction.Remove, leader.MemberId, []), CancellationToken.None);

        Assert.True(follower.RaftTerm > term);
        Assert.Equal(2, left.Count);
        Assert.Contains(left, member => member.Id == follower.LeaderId);
    }

    [Fact]
    public async Task Resign_FirstSuccessorDoesNotTakeOver_TheOtherDoes()
    {
        await using var cluster = new TestCluster();
        (Member leader, _) = await StartAsync(cluster);
        ulong? deaf = null;
        cluster.Network.Loses = message => message.Type == MessageType.TimeoutNow && (deaf ??= message.To) == message.To;

        await leader.ResignAsync();

        Assert.DoesNotContain(leader.LeaderId, (ulong?[])[0, leader.MemberId, deaf]);
    }

    private static async Task<(Member Leader, Member Follower)> StartAsync(TestCluster cluster)
    {
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member follower = cluster.Running.Values.First(member => member != leader);
        // A write is proposed again only if its member knows the features of the old and the new leader.
        await Wait.UntilAsync(() => cluster.Running.Values.All(member => follower.ConditionOf(member.MemberId).IsOurs == true));
        return (leader, follower);
    }
}
