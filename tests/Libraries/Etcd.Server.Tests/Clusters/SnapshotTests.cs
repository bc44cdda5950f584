using Etcd.Foundation.Threading;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Raft;
using Etcd.Server.Feed;
using Etcd.Server.Tests.Joining;
using Etcd.Store.Membership;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Clusters;

/// <summary>Members that are too far behind for the log.</summary>
public sealed class SnapshotTests
{
    private static TestCluster NewCluster() => new() { Settings = static options => options with { SnapshotCount = 20, SnapshotCatchUpEntries = 5 } };

    [Fact]
    public async Task NewMember_WithTheLeadersDatabase_ServesWhileItCompares_AndExitsIfItDiffers()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a", "b", "c");
        for (int i = 0; i < 100; i++)
            await cluster["a"].PutSoonAsync($"k{i}");
        await cluster["a"].ChangeMembershipAsync(new(MembershipAction.AddLearner, 0, [TestCluster.PeerUrl("d")]), CancellationToken.None);
        var hashed = new TaskCompletionSource();
        cluster.Network.DelaysHash = (_, token) => hashed.Task.WaitAsync(token);
        cluster.Network.Tampers = static (_, hash) => hash with { Hash = hash.Hash + 1 };

        Member added = await cluster.StartOneAsync("d", TestCluster.InitialCluster("a", "b", "c", "d"), joins: true);

        await Wait.UntilAsync(() => added.IsReady, "it waits for the hashes");
        hashed.SetResult();
        Assert.EndsWith("found data inconsistency with peers", (await added.RefusalAsync()).Message, StringComparison.Ordinal);
        Assert.NotEqual(Readiness.Ready, added.Readiness);
    }

    [Fact]
    public async Task Member_FarBehind_GetsASnapshotAndGoesOn()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member lagging = cluster.Running.Values.First(member => member != leader);
        cluster.Network.CutOff(lagging.MemberId);
        for (int i = 0; i < 200; i++)
            await leader.PutSoonAsync($"k{i}");
        cluster.Network.Reconnect(lagging.MemberId);
        await cluster.AssertSameStateAsync();
        Assert.True(cluster.Network.SnapshotsDelivered > 0);
        await lagging.PutSoonAsync("after");
        await cluster.AssertSameStateAsync();
        string name = cluster.Running.Single(pair => pair.Value == lagging).Key;
        await cluster.StopAsync(name);
        Member restarted = await cluster.StartOneAsync(name, "");
        await restarted.Ready;
        await cluster.AssertSameStateAsync();
    }

    [Fact]
    public async Task Feed_TheLogReachesASize_RingsOnce()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a");
        Member member = await cluster.WaitForLeaderAsync();
        int rings = 0;
        member.Feed.RingAt(appendedBytes: 50_000, () => Interlocked.Increment(ref rings));

        await member.PutSoonAsync("short");
        Assert.Equal(0, Volatile.Read(ref rings));
        for (int i = 0; i < 5; i++)
            await member.PutSoonAsync(new string('k', 30_000));

        Assert.Equal(1, Volatile.Read(ref rings));
    }

    [Fact]
    public async Task Learner_OfALongHistory_GetsASnapshotWithTheMembers()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a", "b", "c");
        for (int i = 0; i < 100; i++)
            await cluster["a"].PutSoonAsync($"k{i}");
        IReadOnlyList<StoredMember> members = await cluster["a"].ChangeMembershipAsync(
            new MembershipRequest(MembershipAction.AddLearner, 0, [TestCluster.PeerUrl("d")]), CancellationToken.None);
        Member learner = await cluster.StartOneAsync("d", TestCluster.InitialCluster("a", "b", "c", "d"), joins: true);
        await learner.Ready;
        await cluster.AssertSameStateAsync();
        Assert.True(cluster.Network.SnapshotsDelivered > 0);
        Assert.Equal(members.Select(static member => member.Id), learner.Cluster.Current.Members.Select(static member => member.Id));
        await cluster.StopAsync("d");
        learner = await cluster.StartOneAsync("d", "");
        await learner.Ready;
        await cluster.AssertSameStateAsync();
    }

    [Fact]
    public async Task LargeValues_FillTheLogInMemory_SnapshotComesEarlier()
    {
        const long Budget = 200_000;
        var lines = new LogLines();
        await using var cluster = new TestCluster
        {
            Log = lines.Log,
            Settings = static options => options with { LogBudget = static () => Budget, MaxRequestBytes = 11_000 },
        };
        await cluster.StartAsync("a", "b", "c");
        long most = 0;
        for (int i = 0; i < 60; i++)
        {
            await cluster["a"].PutSoonAsync($"k{i}", new string('v', 10_000));
            // A follower that lags gets up to 1 MB in one message, which is more than this whole budget.
            ulong index = cluster["a"].AppliedIndex;
            await Wait.UntilAsync(() => cluster.Running.Values.All(member => member.AppliedIndex >= index), "a member lacks the put");
            most = Math.Max(most, cluster.Running.Values.Max(static member => member.LogBytes));
        }
        Assert.InRange(most, Budget / 4, Budget);
        await Wait.UntilAsync(() => lines.Heads.Any(static head => head.Message == "saved snapshot"), "no snapshot was saved");
    }

    [Fact]
    public async Task Start_ItsOwnAttributesArriveInASnapshot_ServesWithoutWaitingForTheirTimeout()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        (string name, Member lagging) = cluster.Running.First(pair => pair.Value != leader);
        await cluster.StopAsync(name);
        cluster.Network.Loses = message => message.To == lagging.MemberId && message.Type != MessageType.Heartbeat;
        // A proposal's timeout grows with the election timeout.
        Member back = await cluster.StartOneAsync(
            name, "", settings: static options => options with { ClientUrls = ["http://new:1"], ElectionTimeout = Wait.Limit });
        await Wait.UntilAsync(() => leader.Cluster.Current.Find(back.MemberId)!.ClientUrls.Contains("http://new:1"));
        cluster.Network.CutOff(back.MemberId);
        for (int i = 0; i < 200; i++)
            await leader.PutSoonAsync($"k{i}");

        cluster.Network.Loses = static _ => false;
        cluster.Network.Reconnect(back.MemberId);

        await back.Ready.WaitAsync(Wait.Limit);
        Assert.True(cluster.Network.SnapshotsDelivered > 0);
    }

    [Fact]
    public async Task Feed_OfAMemberThatGetsASnapshot_ReportsAGapWhenTheStateIsReplaced()
    {
        await using TestCluster cluster = NewCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        (string name, Member lagging) = cluster.Running.First(pair => pair.Value != leader);
        cluster.Network.CutOff(lagging.MemberId);
        await leader.PutSoonAsync("first");
        using FeedSubscription feed = lagging.Feed.Subscribe(leader.AppliedIndex);
        Task<FeedBatch> read = feed.ReadAsync(CancellationToken.None);
        for (int i = 0; i < 200; i++)
            await leader.PutSoonAsync($"k{i}");
        cluster.Network.Reconnect(lagging.MemberId);
        FeedBatch batch = await read.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.True(batch.FollowsGap);
        Assert.InRange(batch.FirstIndex, 100UL, lagging.AppliedIndex + 1);

        using FeedSubscription ahead = lagging.Feed.Subscribe(ulong.MaxValue);
        read = ahead.ReadAsync(CancellationToken.None);
        await cluster.StopAsync(name);
        Assert.Same(EtcdError.Stopped, (await Assert.ThrowsAsync<EtcdException>(() => read)).Error);
    }

    [Fact]
    public async Task Log_OfALeaderWhoseFollowerIsAway_StaysWithinItsBytes()
    {
        const long Budget = 200_000;
        await using var cluster = new TestCluster { Settings = static options => options with { LogBudget = static () => Budget } };
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member lagging = cluster.Running.Values.First(member => member != leader);
        for (int round = 0; round < 2; round++)
        {
            cluster.Network.CutOff(lagging.MemberId);
            for (int i = 0; i < 100; i++)
                await leader.PutSoonAsync("k", new string('v', 10_000));
            Assert.InRange(leader.LogBytes, 0, Budget);
            cluster.Network.Reconnect(lagging.MemberId);
            await cluster.AssertSameStateAsync();
        }
    }

    [Fact]
    public async Task Snapshot_ThatEndsDuringTheStop_GetsItsRecordInTheLog()
    {
        var lines = new LogLines();
        bool Has(string message) => lines.Heads.Any(head => head.Message == message);
        await using var cluster = new TestCluster
        {
            Log = lines.Log,
            Settings = static options => options with { SnapshotCount = 10, Executor = new LateJobs() },
        };
        await cluster.StartAsync("a");
        for (int i = 0; i < 20; i++)
            await cluster["a"].PutSoonAsync("k");
        Assert.Equal((true, false), (Has("triggering snapshot"), Has("saved snapshot")));
        await cluster.StopAsync("a");
        Assert.True(Has("saved snapshot"));
    }

    /// <summary>Background jobs run only when somebody waits for them.</summary>
    private sealed class LateJobs : IExecutor
    {
        public bool HasThreads => true;

        public IOwnerLoop NewLoop(string name, Action<Exception> failed) => ThreadExecutor.Instance.NewLoop(name, failed);

        public void Post(IThreadPoolWorkItem work) => ThreadExecutor.Instance.Post(work);

        public IBackgroundJob Start(Action work) => new Job(work);

        private sealed class Job(Action work) : IBackgroundJob
        {
            public bool IsFinished => false;

            public void Finish() => work();
        }
    }
}
