using Etcd.Protocol.Errors;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Clusters;

/// <summary>Members that come, change and go.</summary>
public sealed class MembershipTests
{
    [Fact]
    public async Task Add_NewMember_JoinsAndHasEverything()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        IReadOnlyList<StoredMember> members = await ChangeAsync(cluster["b"], MembershipAction.Add, 0, TestCluster.PeerUrl("d"));
        Assert.Equal(4, members.Count);
        Member joined = await cluster.StartOneAsync("d", TestCluster.InitialCluster("a", "b", "c", "d"), joins: true);
        await joined.Ready;
        Assert.Equal(cluster["a"].ClusterId, joined.ClusterId);
        await joined.PutSoonAsync("through-the-new-one");
        await cluster.AssertSameStateAsync();
        Assert.Equal("d", cluster["a"].Cluster.Current.Find(joined.MemberId)!.Name);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Learner_CaughtUp_IsPromotedThroughAFollower(bool losesResponse)
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member follower = cluster.Running.Values.First(member => member != leader);
        IReadOnlyList<StoredMember> members = await ChangeAsync(follower, MembershipAction.AddLearner, 0, TestCluster.PeerUrl("d"));
        ulong id = members.Single(static member => member.IsLearner).Id;
        EtcdException early = await Assert.ThrowsAsync<EtcdException>(() => ChangeAsync(follower, MembershipAction.Promote, id));
        Assert.Same(EtcdError.LearnerNotReady, early.Error);
        EtcdException second = await Assert.ThrowsAsync<EtcdException>(() => ChangeAsync(follower, MembershipAction.AddLearner, 0, TestCluster.PeerUrl("e")));
        Assert.Same(EtcdError.TooManyLearners, second.Error);
        Member learner = await cluster.StartOneAsync("d", TestCluster.InitialCluster("a", "b", "c", "d"), joins: true);
        await learner.Ready;
        if (losesResponse)
            cluster.Network.BeforeResponse = static _ => throw new PeerCallException("connection reset by peer");
        members = await PromoteSoonAsync(follower, id);
        Assert.All(members, static member => Assert.False(member.IsLearner));
        EtcdException again = await Assert.ThrowsAsync<EtcdException>(() => ChangeAsync(follower, MembershipAction.Promote, id));
        Assert.Same(EtcdError.MemberNotLearner, again.Error);
    }

    [Fact]
    public async Task Remove_Member_StopsItAndBansItsId()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        (string name, Member removed) = cluster.Running.First(pair => pair.Value != leader);
        ulong id = removed.MemberId;
        IReadOnlyList<StoredMember> members = await ChangeAsync(leader, MembershipAction.Remove, id);
        Assert.Equal(2, members.Count);
        Assert.Null(await removed.Stopped.WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None)); // In order, not broken.
        await cluster.StopAsync(name);
        EtcdException twice = await Assert.ThrowsAsync<EtcdException>(() => ChangeAsync(leader, MembershipAction.Remove, id));
        Assert.Same(EtcdError.MemberNotFound, twice.Error);
        await leader.PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
    }

    /// <summary>Nobody sends it entries any more, so these requests would wait until they time out.</summary>
    [Fact]
    public async Task Remove_Member_RejectsItsOpenAndLaterRequests()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member removed = cluster.Running.Values.First(member => member != leader);
        Task[] clients =
        [
            RepeatAsync(() => removed.PutAsync("k")),
            RepeatAsync(() => removed.ReadBarrierAsync(CancellationToken.None).AsTask()),
        ];

        await ChangeAsync(leader, MembershipAction.Remove, removed.MemberId);

        foreach (Task request in clients)
            Assert.Same(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => request)).Error);
        Assert.Same(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => removed.PutAsync("k"))).Error);

        static async Task RepeatAsync(Func<Task> request)
        {
            while (true)
            {
                await request();
                await Task.Yield();
            }
        }
    }

    [Fact]
    public async Task Remove_LastVoterWithoutStrictChecks_IsRefusedAndTheMemberGoesOn()
    {
        await using var cluster = new TestCluster();
        Member alone = await cluster.StartOneAsync("a", TestCluster.InitialCluster("a"), settings: static options => options with { StrictReconfigCheck = false });
        await alone.Ready;
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => ChangeAsync(alone, MembershipAction.Remove, alone.MemberId));
        Assert.Same(EtcdError.NotEnoughStartedMembers, refusal.Error);
        await alone.PutSoonAsync("k");
    }

    /// <summary>Two members with one id would both vote in it.</summary>
    [Fact]
    public async Task Start_OnTheDataOfAnotherMember_IsRefused()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
        string data = "";
        await cluster.StopAsync("a");
        await (await cluster.StartOneAsync("a", "", settings: options => options with { DataDirectory = data = options.DataDirectory })).Ready;
        await cluster.StopAsync("a");
        await cluster.StopAsync("b");
        BootException refusal = await Assert.ThrowsAsync<BootException>(() => cluster.StartOneAsync("b", "", settings: options => options with { DataDirectory = data }));
        Assert.Matches(@"^this data directory belongs to member [0-9a-f]+ \(a\), and the flags are those of member [0-9a-f]+ \(b\)$", refusal.Message);
        Assert.Contains("start b on its own data directory", refusal.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Remove_TheLeader_LeavesAWorkingCluster()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        (string name, Member leader) = await LeaderAsync(cluster);
        await ChangeAsync(leader, MembershipAction.Remove, leader.MemberId);
        await leader.Stopped.WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None);
        await cluster.StopAsync(name);
        Member next = await cluster.WaitForLeaderAsync();
        await next.PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
    }

    [Fact]
    public async Task Update_PeerUrls_AreKnownEverywhere()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        ulong id = cluster["c"].MemberId;
        await ChangeAsync(cluster["a"], MembershipAction.Update, id, "http://elsewhere:2380");
        await Wait.UntilAsync(
            () => cluster.Running.Values.All(member => member.Cluster.Current.Find(id)!.PeerUrls.Single() == "http://elsewhere:2380"), "the old URL is still there");
        EtcdException taken = await Assert.ThrowsAsync<EtcdException>(() => ChangeAsync(cluster["a"], MembershipAction.Update, id, TestCluster.PeerUrl("a")));
        Assert.Same(EtcdError.PeerUrlExists, taken.Error);
    }

    [Fact]
    public async Task Add_WithoutEnoughStartedMembers_IsRefused()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await ChangeAsync(cluster["a"], MembershipAction.Add, 0, TestCluster.PeerUrl("d"));
        await ChangeAsync(cluster["a"], MembershipAction.Add, 0, TestCluster.PeerUrl("e"));
        EtcdException refused = await Assert.ThrowsAsync<EtcdException>(() => ChangeAsync(cluster["a"], MembershipAction.Add, 0, TestCluster.PeerUrl("f")));
        Assert.Same(EtcdError.NotEnoughStartedMembers, refused.Error);
    }

    /// <summary>One member becomes three, by hand, and can serve all the time.</summary>
    [Fact]
    public async Task Add_ToAClusterOfOne_GrowsIt()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a");
        await cluster["a"].PutAsync("k");
        await ChangeAsync(cluster["a"], MembershipAction.Add, 0, TestCluster.PeerUrl("b"));
        Member second = await cluster.StartOneAsync("b", TestCluster.InitialCluster("a", "b"), joins: true);
        await second.Ready;
        await ChangeAsync(second, MembershipAction.Add, 0, TestCluster.PeerUrl("c"));
        // The third asks any of them who belongs to the cluster.
        await Wait.UntilAsync(() => cluster.Running.Values.All(static member => member.Cluster.Current.Members.Count() == 3), "a member does not know the third");
        Member third = await cluster.StartOneAsync("c", TestCluster.InitialCluster("a", "b", "c"), joins: true);
        await third.Ready;
        await third.PutSoonAsync("k2");
        await cluster.AssertSameStateAsync();
    }

    /// <summary>Two of three are lost for good: the third goes on alone with everything, and can grow again.</summary>
    [Fact]
    public async Task ForceNewCluster_LastMember_GoesOnAlone()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        for (int i = 0; i < 10; i++)
            await cluster["a"].PutSoonAsync($"k{i}");
        await cluster.AssertSameStateAsync();
        uint hash = cluster["b"].Hash();
        foreach (string name in new[] { "a", "b", "c" })
            await cluster.StopAsync(name);
        Member alone = await cluster.StartOneAsync("b", "", settings: static options => options with { ForceNewCluster = true });
        await alone.Ready;
        Assert.Equal(hash, alone.Hash());
        Assert.Equal(alone.MemberId, Assert.Single(alone.Cluster.Current.Members).Id);
        await alone.PutAsync("after");
        await cluster.StopAsync("b");
        alone = await cluster.StartOneAsync("b", "");
        await alone.Ready;
        await ChangeAsync(alone, MembershipAction.Add, 0, TestCluster.PeerUrl("d"));
        await (await cluster.StartOneAsync("d", TestCluster.InitialCluster("b", "d"), joins: true)).Ready;
        await cluster.AssertSameStateAsync();
    }

    private static async Task<IReadOnlyList<StoredMember>> ChangeAsync(Member through, MembershipAction action, ulong id, params string[] urls) =>
        await through.ChangeMembershipAsync(new MembershipRequest(action, id, urls), CancellationToken.None);

    /// <summary>The leader hears how far the learner is a moment after it got there.</summary>
    private static async Task<IReadOnlyList<StoredMember>> PromoteSoonAsync(Member through, ulong id)
    {
        return await Wait.WhileThrowsAsync(
            async () => await ChangeAsync(through, MembershipAction.Promote, id),
            static (EtcdException refusal) => refusal.Error == EtcdError.LearnerNotReady);
    }

    private static async Task<(string Name, Member Member)> LeaderAsync(TestCluster cluster)
    {
        Member leader = await cluster.WaitForLeaderAsync();
        return (cluster.Running.Single(pair => pair.Value == leader).Key, leader);
    }
}
