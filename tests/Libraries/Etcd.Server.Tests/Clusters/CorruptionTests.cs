using System.Collections.Concurrent;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;

namespace Etcd.Server.Tests.Clusters;

/// <summary>Members whose content differs are found, and stop the writes.</summary>
public sealed class CorruptionTests
{
    private static readonly TimeSpan s_often = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task Leader_MemberWithAnotherHash_RaisesTheAlarmForIt()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { CorruptCheckInterval = s_often } };
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        int questions = 0;
        cluster.Network.DelaysHash = (_, _) => Task.FromResult(Interlocked.Increment(ref questions));
        // Checks do not overlap, so the third one's questions show that a whole one has ended.
        await Wait.UntilAsync(() => Volatile.Read(ref questions) > 4, "the leader does not check");
        Assert.All(cluster.Running.Values, static member => Assert.False(member.Alarms.HasCorrupt));
        Member leader = await cluster.WaitForLeaderAsync();
        (string name, Member wrong) = cluster.Running.First(pair => pair.Value != leader);
        cluster.Network.Tampers = (url, hash) => url == TestCluster.PeerUrl(name) ? hash with { Hash = hash.Hash + 1 } : hash;
        await Wait.UntilAsync(() => cluster.Running.Values.All(static member => member.Alarms.HasCorrupt), "no alarm");
        Assert.Equal(wrong.MemberId, Assert.Single(leader.Alarms.Get(AlarmType.Corrupt)).MemberID);
        EtcdException refused = await Assert.ThrowsAsync<EtcdException>(() => leader.PutAsync("k"));
        Assert.Same(EtcdError.Corrupt, refused.Error);
    }

    [Fact]
    public async Task Leader_MemberThatHasYetToApplyTheRevision_AsksItAgainInTheSameCheck()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { CorruptCheckInterval = s_often } };
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        Member leader = await cluster.WaitForLeaderAsync();
        string slow = TestCluster.PeerUrl(cluster.Running.First(pair => pair.Value != leader).Key);
        var asked = new ConcurrentQueue<string>();
        cluster.Network.Tampers = (url, hash) =>
        {
            asked.Enqueue(url);
            return url == slow ? hash with { Refusal = EtcdError.FutureRevision } : hash;
        };

        await Wait.UntilAsync(() => asked.Count(url => url == slow) >= 5, "the leader does not check");

        Assert.InRange(asked.Count(url => url != slow), 0, 2);
    }

    [Fact]
    public async Task Leader_CompactionsThatDiffer_RaiseTheAlarmForTheMinority()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { CompactHashCheckInterval = s_often } };
        await cluster.StartAsync("a", "b", "c");
        for (int i = 0; i < 10; i++)
            await cluster["a"].PutSoonAsync("k", $"{i}");
        Member leader = await cluster.WaitForLeaderAsync();
        (string name, Member wrong) = cluster.Running.First(pair => pair.Value != leader);
        // On a busy machine a member can miss several of these frequent checks, and two members alone cannot tell who is wrong.
        cluster.Network.DelaysHash = (_, _) => AllHaveCompactedAsync(cluster, leader);
        var alarmAtFirstQuestion = new ConcurrentDictionary<long, bool>();
        cluster.Network.Tampers = (url, hash) =>
        {
            alarmAtFirstQuestion.TryAdd(hash.HashRevision, leader.Alarms.HasCorrupt);
            return url == TestCluster.PeerUrl(name) && hash.HashRevision == 8 ? hash with { Hash = hash.Hash + 1 } : hash;
        };
        await cluster["a"].CompactAsync(5);
        await Wait.UntilAsync(() => alarmAtFirstQuestion.ContainsKey(5), "the leader does not check");
        await cluster["a"].CompactAsync(8);
        await Wait.UntilAsync(() => leader.Alarms.HasCorrupt, "no alarm");
        Assert.False(alarmAtFirstQuestion[8]);
        Assert.Equal(wrong.MemberId, Assert.Single(leader.Alarms.Get(AlarmType.Corrupt)).MemberID);
    }

    [Fact]
    public async Task Leader_MemberThatCompactsLater_IsComparedAtTheNextCheck()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { CompactHashCheckInterval = s_often } };
        await cluster.StartAsync("a", "b", "c");
        for (int i = 0; i < 10; i++)
            await cluster["a"].PutSoonAsync("k", $"{i}");
        Member leader = await cluster.WaitForLeaderAsync();
        (string name, Member late) = cluster.Running.First(pair => pair.Value != leader);
        int questions = 0;
        cluster.Network.DelaysHash = (_, _) => AllHaveCompactedAsync(cluster, leader);
        cluster.Network.Tampers = (url, hash) => url != TestCluster.PeerUrl(name) || hash.HashRevision != 8 ? hash
            : Interlocked.Increment(ref questions) == 1 ? hash with { CompactRevision = 8 } // As while its compaction runs.
            : hash with { Hash = hash.Hash + 1 };
        await cluster["a"].CompactAsync(8);
        await Wait.UntilAsync(() => leader.Alarms.HasCorrupt, "no alarm");
        Assert.Equal(late.MemberId, Assert.Single(leader.Alarms.Get(AlarmType.Corrupt)).MemberID);
    }

    [Fact]
    public async Task Member_ThatLacksTheHashOfACompaction_DoesNotReadItsDatabaseForIt()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a");
        long revision = await cluster["a"].PutSoonAsync("k");
        await cluster["a"].PutSoonAsync("k");
        await cluster["a"].CompactAsync(revision);
        Assert.Null(cluster["a"].PeerAnswers.HashKv(revision, CancellationToken.None).Refusal);
        await cluster.StopAsync("a");

        await (await cluster.StartOneAsync("a", "")).Ready;

        Assert.Same(EtcdError.Compacted, cluster["a"].PeerAnswers.HashKv(revision, CancellationToken.None).Refusal);
    }

    [Fact]
    public async Task Restart_WithAnotherHashThanTheOthers_IsRefused()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
        await cluster.StopAsync("b");
        cluster.Network.Tampers = static (_, hash) => hash with { Hash = hash.Hash + 1 };
        BootException refusal = await Assert.ThrowsAsync<BootException>(() => cluster.StartOneAsync("b", ""));
        Assert.EndsWith("found data inconsistency with peers", refusal.Message, StringComparison.Ordinal);
        cluster.Network.Tampers = static (_, hash) => hash;
        await (await cluster.StartOneAsync("b", "")).Ready;
        await cluster.AssertSameStateAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restart_HasTheDatabaseHashed_UnlessTheCheckIsOff(bool isOn)
    {
        await using var cluster = new TestCluster { Settings = options => isOn ? options : options with { InitialCorruptCheck = false } };
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
        await cluster.StopAsync("b");
        int hashes = 0;
        cluster.Network.Tampers = (_, hash) =>
        {
            Interlocked.Increment(ref hashes);
            return hash;
        };

        await (await cluster.StartOneAsync("b", "")).Ready;

        Assert.Equal(isOn, hashes > 0);
    }

    [Fact]
    public async Task Leader_PeersThatHashALargeDatabaseForLong_AreWaitedFor()
    {
        TimeSpan requestTimeout = default;
        await using var cluster = new TestCluster
        {
            Settings = options =>
            {
                requestTimeout = options.RequestTimeout;
                return options with { CorruptCheckInterval = s_often, LeastHashBytesPerSecond = 100 };
            },
        };
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        Member leader = await cluster.WaitForLeaderAsync();
        string wrong = TestCluster.PeerUrl(cluster.Running.First(pair => pair.Value != leader).Key);

        cluster.Network.DelaysHash = (_, token) => Task.Delay(requestTimeout * 1.1, token);
        cluster.Network.Tampers = (url, hash) => url == wrong ? hash with { Hash = hash.Hash + 1 } : hash;

        await Wait.UntilAsync(() => leader.Alarms.HasCorrupt, "no alarm");
    }

    [Fact]
    public async Task Restart_OneOtherMemberDiffers_Serves()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        await cluster.AssertSameStateAsync();
        await cluster.StopAsync("b");
        cluster.Network.Tampers = static (url, hash) => url == TestCluster.PeerUrl("c") ? hash with { Hash = hash.Hash + 1 } : hash;
        Member restarted = await cluster.StartOneAsync("b", "");
        await Wait.UntilAsync(() => restarted.IsReady, "it does not serve");
    }

    [Fact]
    public async Task Restart_ConfirmedByAQuorum_CancelsTheOtherComparisons()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await cluster.StopAsync("b");
        await cluster["a"].PutSoonAsync("k");
        // c never responds; a responds to its question after the start only when c has that question, too.
        var toC = new ConcurrentQueue<CancellationToken>();
        int toA = 0;
        cluster.Network.DelaysHash = (url, token) =>
        {
            if (url == TestCluster.PeerUrl("a"))
            {
                bool isFirst = Interlocked.Increment(ref toA) == 1;
                return Wait.UntilAsync(() => isFirst || toC.Count > 1, "c is not asked");
            }
            toC.Enqueue(token);
            return Task.Delay(Timeout.Infinite, token);
        };
        await (await cluster.StartOneAsync("b", "")).Ready;
        Assert.True(toC.Count > 1 && toC.All(static token => token.IsCancellationRequested));
    }

    /// <summary>The cluster may have run like this for years under Go's etcd.</summary>
    [Fact]
    public async Task Restart_AllMembersDiffer_ServesNothingAndLeavesTheOthersWritable()
    {
        var lines = new LogLines();
        await using var cluster = new TestCluster { Log = lines.Log };
        await cluster.StartAsync("a", "b", "c");
        await cluster.StopAsync("b");
        await cluster.WaitForLeaderAsync();
        cluster.Network.Tampers = static (url, hash) => hash with { Hash = hash.Hash + (url == TestCluster.PeerUrl("a") ? 1u : 2u) };
        Member restarted = await cluster.StartOneAsync("b", "");
        await Wait.UntilAsync(() => lines.All.Any(static line => line.Contains("serves no clients", StringComparison.Ordinal)), "no error");
        Assert.False(restarted.IsReady);
        await cluster["a"].PutSoonAsync("k");
    }

    [Fact]
    public async Task Leader_ThatDiffersFromAllOthers_RaisesTheAlarmForItself()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { CorruptCheckInterval = s_often } };
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        cluster.Network.Tampers = static (_, hash) => hash with { Hash = hash.Hash + 1 };
        await Wait.UntilAsync(() => leader.Alarms.Get(AlarmType.Corrupt).Any(alarm => alarm.MemberID == leader.MemberId), "no alarm");
    }

    /// <summary>A compaction that has ended leaves a hash, which names the compaction before it.</summary>
    private static Task AllHaveCompactedAsync(TestCluster cluster, Member leader) => Wait.UntilAsync(
        () => leader.Kv.CompactedRevision is var revision && cluster.Running.Values.All(member =>
            member.Kv.CompactedRevision == revision && member.PeerAnswers.HashKv(revision, CancellationToken.None) is { Refusal: null } hash
            && hash.CompactRevision < revision),
        "a member does not compact");
}
