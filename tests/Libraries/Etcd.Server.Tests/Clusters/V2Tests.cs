using Etcd.Foundation.Files;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Etcd.Wal.Snapshots;

namespace Etcd.Server.Tests.Clusters;

/// <summary>Requests of the v2 API in a cluster.</summary>
public sealed class V2Tests
{
    [Fact]
    public async Task Write_AtAFollower_IsReadFromEveryMember()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        Member leader = await cluster.WaitForLeaderAsync();
        Member follower = cluster.Running.Values.First(member => member != leader);
        Assert.Equal("x", (await follower.ProposeV2Async(Put("/1/k", "x"), CancellationToken.None)).Event!.Node.Value);
        foreach (Member member in cluster.Running.Values)
        {
            V2Result read = await member.ProposeV2Async(new Request { Method = "QGET", Path = "/1/k" }, CancellationToken.None);
            Assert.Equal("x", read.Event!.Node.Value);
        }
    }

    [Fact]
    public async Task Write_BesideAMemberThatWouldDieOfIt_IsRefusedWithItsName()
    {
        await using var cluster = new TestCluster();
        cluster.Network.Disguises = static (url, versions) => url == TestCluster.PeerUrl("c") ? new PeerVersions("3.6.1", versions.Cluster) : versions;
        await cluster.StartAsync("a", "b", "c");
        // A question that came before c listened is repeated only after a pause.
        await Wait.UntilAsync(() => cluster["a"].HasGoMember);
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(async () => await cluster["a"].ProposeV2Async(Put("/1/k", "x"), CancellationToken.None));
        Assert.StartsWith("etcdserver: member c runs etcd 3.6.1, which stops for ever", refusal.Message, StringComparison.Ordinal);
        Assert.Null(cluster["a"].V2.Get("/1/k", recursive: false, now: 0).Event);
    }

    [Fact]
    public async Task Requests_AfterARestartWhileThatMemberIsDown_StayOutOfTheLog()
    {
        await using var cluster = new TestCluster();
        static MemberOptions Capped(MemberOptions options) => options with { MaxClusterVersion = ClusterVersion.V36 };
        string[] names = ["a", "b", "c"];
        string all = string.Join(',', names.Select(static name => $"{name}={TestCluster.PeerUrl(name)}"));
        Member[] members = await Task.WhenAll(names.Select(name => cluster.StartOneAsync(name, all, settings: Capped)));
        await Task.WhenAll(members.Select(static member => member.Ready));
        await Wait.UntilAsync(() => cluster["a"].Cluster.Current.Version == ClusterVersion.V36, "no cluster version");
        await cluster.StopAsync("c");
        await cluster.StopAsync("a");
        Member restarted = await cluster.StartOneAsync("a", "", settings: Capped);
        await restarted.Ready;

        EtcdException refusal =
            await Assert.ThrowsAsync<EtcdException>(async () => await restarted.ProposeV2Async(Put("/1/k", "x"), CancellationToken.None));

        Assert.Contains("member c is down", refusal.Message, StringComparison.Ordinal);
        Assert.NotNull((await restarted.ProposeV2Async(new Request { Method = "QGET", Path = "/1" }, CancellationToken.None)).Event);
    }

    [Fact]
    public async Task FirstWrite_AfterTheLastMemberOfGoHasMoved_NeedsTheFlagAtEveryMember()
    {
        await using var cluster = new TestCluster();
        cluster.Network.Disguises = static (url, versions) => url == TestCluster.PeerUrl("c") ? new PeerVersions("3.7.1", versions.Cluster) : versions;
        await cluster.StartAsync("a", "b", "c");
        await Wait.UntilAsync(() => cluster["a"].PeerAnswers.Versions.Features!.Contains("came-from-go"));
        await cluster.StopAsync("c");
        cluster.Network.Disguises = static (_, versions) => versions;
        Member moved = await cluster.StartOneAsync("c", "");
        await Wait.UntilAsync(() => moved.PeerAnswers.Versions.Features!.Contains("came-from-go"));
        foreach (string name in (string[])["a", "b", "c"])
            await cluster.StopAsync(name);

        Member alone = await cluster.StartOneAsync("c", "");
        EtcdException rejection =
            await Assert.ThrowsAsync<EtcdException>(async () => await alone.ProposeV2Async(Put("/1/k", "x"), CancellationToken.None));
        Assert.EndsWith("--enable-v2", rejection.Message, StringComparison.Ordinal);

        Member allowed = await cluster.StartOneAsync("a", "", settings: static options => options with { IsV2Explicit = true });
        await allowed.Ready;
        Assert.NotNull((await allowed.ProposeV2Async(Put("/1/k", "x"), CancellationToken.None)).Event);
    }

    [Theory]
    [InlineData("a", false)]
    [InlineData("c", false)]
    [InlineData("a", true)]
    public async Task FirstWrite_BesideAMemberThatHasLostItsDocument_GetsOneIndexEverywhere(string proposer, bool isDownMeanwhile)
    {
        await using var cluster = new TestCluster { Settings = static options => options with { SnapshotCount = 20 } };
        await cluster.StartAsync("a", "b", "c");
        // Each new client URL takes an index, and the member list keeps only the last.
        foreach (string url in (string[])["http://x:1", "http://y:1", "http://z:1"])
        {
            await cluster.StopAsync("b");
            await (await cluster.StartOneAsync("b", "", settings: options => options with { ClientUrls = [url] })).Ready;
        }
        for (ulong end = cluster["b"].AppliedIndex + 50; cluster["c"].AppliedIndex < end;)
            await cluster["c"].PutSoonAsync("k");
        await cluster.StopAsync("c");
        var snapshots = new SnapshotDirectory(RealFileSystem.Instance, Path.Combine(cluster.DataDirectory("c"), "member", "snap"));
        snapshots.Save(snapshots.LoadNewest(valid: null).Snapshot! with { Data = default });
        if (!isDownMeanwhile)
            await (await cluster.StartOneAsync("c", "")).Ready;
        await cluster[proposer].PutSoonAsync("k");

        V2Result written = await cluster[proposer].ProposeV2Async(Put("/1/k", "x"), CancellationToken.None);

        if (isDownMeanwhile)
            await cluster.StartOneAsync("c", "");
        foreach (Member member in cluster.Running.Values)
        {
            await Wait.UntilAsync(() => member.V2.HasKeys);
            Assert.Equal(written.Event!.Index, member.V2.Get("/1/k", recursive: false, now: 0).Event!.Node.ModifiedIndex);
        }
    }

    [Fact]
    public async Task Writes_ThatLeaveTheStoreEmpty_DoNotAskTheMembersEachTime()
    {
        const int Writes = 50;
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b");
        int questions = 0;
        cluster.Network.Disguises = (_, versions) =>
        {
            Interlocked.Increment(ref questions);
            return versions;
        };

        var delete = new Request { Method = "DELETE", Path = "/1/k" };
        for (int i = 0; i < Writes; i++)
            Assert.NotNull((await cluster["a"].ProposeV2Async(delete.Clone(), CancellationToken.None)).Error);

        // The members also ask each other every few seconds.
        Assert.InRange(questions, 0, Writes / 2);
    }

    private static Request Put(string path, string value) => new() { Method = "PUT", Path = path, Val = value };
}
