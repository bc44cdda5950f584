using Etcd.Protocol.Raft;
using Etcd.Server.Boot;
using Etcd.Server.Tests.Clusters;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Joining;

/// <summary>A member that has lost its log must not vote under its old id; one that is really new must.</summary>
public sealed class WipedMemberTests
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task Member_WithoutItsLogWhileNobodyRuns_ExitsWhenAPeerReturns(bool preVote, bool isRestored)
    {
        await using var cluster = new TestCluster { Settings = options => options with { PreVote = preVote } };
        await cluster.StartAsync("a", "b", "c");
        await cluster["c"].PutSoonAsync("before");
        string backup = cluster.Save("c");
        await cluster.StopAsync("c");
        long precious = await cluster["a"].PutSoonAsync("precious");
        await cluster.StopAsync("a");
        await cluster.StopAsync("b");
        Directory.Delete(cluster.DataDirectory("b"), recursive: true);
        if (isRestored)
            await cluster.RestoreAsync("b", backup);

        // Its supervisor starts it again, on what the first start has written.
        for (int start = 0; start < 2; start++)
        {
            Member wiped = await cluster.StartOneAsync("b", Backups.Three);
            Member lagging = await cluster.StartOneAsync("c", "");
            BootException refusal = await wiped.RefusalAsync();
            Assert.Equal($"member {wiped.MemberId:x} has already been bootstrapped", refusal.Message);
            Assert.StartsWith(isRestored ? "it was restored" : "its data is not in", refusal.Fix, StringComparison.Ordinal);
            Assert.Equal(0UL, lagging.LeaderId);
            await cluster.StopAsync("b");
            await cluster.StopAsync("c");
        }
        await cluster.StartOneAsync("a", "");
        Member returned = await cluster.StartOneAsync("c", "");
        await Wait.UntilAsync(() => returned.IsReady, "no quorum");
        Assert.Equal(precious, returned.Kv.CurrentRevision);
    }

    [Fact]
    public async Task SecondWipedMember_IsRejectedByThePeerThatRemembersIt()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await cluster["c"].PutSoonAsync("k");
        foreach (string name in new[] { "a", "b", "c" })
            await cluster.StopAsync(name);
        foreach (string name in new[] { "a", "b" })
            Directory.Delete(cluster.DataDirectory(name), recursive: true);
        cluster.Network.Loses = static _ => true; // No election tells the first one.
        Member first = await cluster.StartOneAsync("a", Backups.Three), survivor = await cluster.StartOneAsync("c", "");
        await Wait.UntilAsync(() => first.AppliedIndex == 3 && survivor.Kv.CurrentRevision == 2 && survivor.Readiness > Readiness.Starting, "no replay");
        await Assert.ThrowsAsync<LostLogException>(() => cluster.StartOneAsync("b", Backups.Three));
    }

    [Fact]
    public async Task FirstMember_OfAClusterThatGrew_ExitsWhenAFormerPeerCalls_AndDoesNotServeAgain()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a");
        await cluster["a"].ChangeMembershipAsync(new MembershipRequest(MembershipAction.Add, 0, [TestCluster.PeerUrl("b")]), CancellationToken.None);
        Member second = await cluster.StartOneAsync("b", TestCluster.InitialCluster("a", "b"), joins: true);
        await Wait.UntilAsync(() => second.IsReady, "it does not join");
        await cluster.StopAsync("b");
        await cluster.StopAsync("a");
        Directory.Delete(cluster.DataDirectory("a"), recursive: true);
        await cluster.StartAsync("a");
        await cluster.StartOneAsync("b", "");
        Assert.EndsWith("has already been bootstrapped", (await cluster["a"].RefusalAsync()).Message, StringComparison.Ordinal);
        await cluster.StopAsync("a");
        await cluster.StopAsync("b");

        await Assert.ThrowsAsync<LostLogException>(() => cluster.StartOneAsync("a", ""));
    }

    [Fact]
    public async Task Member_ThatStartsLateForTheFirstTime_GivesTheVoteThatIsMissing()
    {
        await using TestCluster cluster = await StartTwoOfThreeAsync();
        await cluster.StopAsync("a");
        Member late = await cluster.StartOneAsync("c", Backups.Three);
        await Wait.UntilAsync(() => late.IsReady, "no quorum");
        await cluster.AssertSameStateAsync();
    }

    [Fact]
    public async Task Member_ThatIsNewAndCannotDialAnybody_FollowsTheLeader()
    {
        await using TestCluster cluster = await StartTwoOfThreeAsync();
        cluster.Network.BlocksQuestions = static url => url != TestCluster.PeerUrl("c");
        Member late = await cluster.StartOneAsync("c", Backups.Three);
        await Wait.UntilAsync(() => late.IsReady, "it does not join");
        await cluster.AssertSameStateAsync();
    }

    // The member may have been wiped, and the leader may be one that the member itself has helped to depose.
    [Fact]
    public async Task Member_ThatCannotAskTheLeader_RespondsOnlyWhenADeposedOneWouldHaveSteppedDown()
    {
        await using TestCluster cluster = await StartTwoOfThreeAsync();
        cluster.Network.BlocksQuestions = static url => url != TestCluster.PeerUrl("c");
        long began = TimeProvider.System.GetTimestamp();
        Member empty = await cluster.StartOneAsync(
            "c", Backups.Three, settings: static options => options with { ElectionTimeout = TimeSpan.FromSeconds(1) });
        await Wait.UntilAsync(() => empty.LeaderId != 0, "it does not follow");
        Assert.True(TimeProvider.System.GetElapsedTime(began) > TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task Member_ThatFollowedALeaderWhichItCannotAsk_DoesNotVoteForItWhileEmpty()
    {
        await using TestCluster cluster = await StartTwoOfThreeAsync();
        ulong leader = (await cluster.WaitForLeaderAsync()).MemberId;
        string follower = cluster.Running.Single(pair => pair.Value.MemberId != leader).Key;
        cluster.Network.BlocksQuestions = static url => url != TestCluster.PeerUrl("c");
        cluster.Network.Loses = static message => message.Type == MessageType.App;
        Member empty = await cluster.StartOneAsync("c", Backups.Three);
        await Wait.UntilAsync(() => empty.LeaderId == leader, "it does not follow");

        await cluster.StopAsync(follower);
        int requests = 0, votes = 0;
        cluster.Network.Loses = message =>
        {
            if (message.Type == MessageType.PreVote && message.To == empty.MemberId)
                Interlocked.Increment(ref requests);
            if (message is { Type: MessageType.PreVoteResp, Reject: false } && message.From == empty.MemberId)
                Interlocked.Increment(ref votes);
            return message.Type is MessageType.App or MessageType.Heartbeat;
        };
        // A request is repeated only when an election timeout has passed without a vote.
        await Wait.UntilAsync(() => Volatile.Read(ref requests) >= 2, "the former leader does not campaign");
        Assert.Equal(0, Volatile.Read(ref votes));
    }

    private static async Task<TestCluster> StartTwoOfThreeAsync()
    {
        var cluster = new TestCluster();
        Member a = await cluster.StartOneAsync("a", Backups.Three), b = await cluster.StartOneAsync("b", Backups.Three);
        await Wait.UntilAsync(() => a.IsReady && b.IsReady, "two of three do not serve");
        await a.PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
        return cluster;
    }
}
