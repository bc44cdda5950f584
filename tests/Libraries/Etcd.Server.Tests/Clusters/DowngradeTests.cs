using Etcd.Protocol.Errors;
using Etcd.Store.Membership;
using Etcd.TestKit;
using Etcd.TestKit.Cluster;
using Action = Etcd.Protocol.Rpc.DowngradeRequest.Types.DowngradeAction;

namespace Etcd.Server.Tests.Clusters;

/// <summary><c>etcdctl downgrade</c>: the cluster speaks the older version, so that members of that version can take over.</summary>
public sealed class DowngradeTests
{
    [Fact]
    public async Task Enable_LowersTheClusterVersion_AndCancelEndsIt()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b", "c");
        await cluster["a"].PutSoonAsync("k");
        await Wait.UntilAsync(() => Everywhere(cluster, new ClusterVersion(3, 7, 0)), "the cluster has no version");

        await AssertRefusedAsync(EtcdError.WrongDowngradeVersionFormat, cluster, Action.Validate, "three");
        await AssertRefusedAsync(EtcdError.InvalidDowngradeTargetVersion, cluster, Action.Validate, "3.5");
        Assert.Equal("3.7", await cluster["a"].DowngradeAsync(Action.Validate, "3.6", CancellationToken.None));

        await cluster["a"].DowngradeAsync(Action.Enable, "3.6.0", CancellationToken.None);
        await AssertRefusedAsync(EtcdError.DowngradeInProcess, cluster, Action.Enable, "3.6");
        await Wait.UntilAsync(() => Everywhere(cluster, new ClusterVersion(3, 6, 0)), "the cluster still speaks 3.7");
        Assert.True(await cluster["b"].PeerAnswers.IsDowngradeEnabledAsync(CancellationToken.None));

        await cluster["c"].DowngradeAsync(Action.Cancel, "", CancellationToken.None);
        Assert.False(await cluster["b"].PeerAnswers.IsDowngradeEnabledAsync(CancellationToken.None));
        await Wait.UntilAsync(() => Everywhere(cluster, new ClusterVersion(3, 7, 0)), "the cluster speaks 3.6 for ever");
        await cluster.AssertSameStateAsync();
    }

    [Fact]
    public async Task Cancel_AfterADowngradeTo34_RaisesTheVersionOnceAllMembersRespond()
    {
        await using var cluster = new TestCluster { Settings = static options => options with { MaxClusterVersion = ClusterVersion.V35 } };
        await cluster.StartAsync("a", "b", "c");
        await Wait.UntilAsync(() => Everywhere(cluster, ClusterVersion.V35));
        await Wait.WhileThrowsAsync(() => AskAsync(Action.Validate), static (EtcdException _) => true);
        await AskAsync(Action.Enable);
        await Wait.UntilAsync(() => Everywhere(cluster, new ClusterVersion(3, 4, 0)));
        await cluster.StopAsync("c");
        await cluster["a"].PutSoonAsync("k");

        EtcdException rejection = await Assert.ThrowsAsync<EtcdException>(() => AskAsync(Action.Cancel));
        Assert.Contains("a member is down", rejection.Message, StringComparison.Ordinal);
        await (await cluster.StartOneAsync("c", TestCluster.InitialCluster("a", "b", "c"))).Ready;
        await AskAsync(Action.Cancel, "c");

        await Wait.UntilAsync(() => Everywhere(cluster, ClusterVersion.V35));
        await cluster.AssertSameStateAsync();

        Task<string> AskAsync(Action action, string name = "a") => cluster[name].DowngradeAsync(action, "3.4", default).AsTask();
    }

    /// <summary>A member that is cut off cannot know what the cluster allows.</summary>
    [Fact]
    public async Task Validate_WithoutQuorum_HasNoAnswer()
    {
        await using var cluster = new TestCluster();
        await cluster.StartAsync("a", "b");
        await cluster["a"].PutSoonAsync("k");
        await cluster.StopAsync("b");
        using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(500));
        await Assert.ThrowsAnyAsync<Exception>(() => cluster["a"].DowngradeAsync(Action.Validate, "3.6", patience.Token).AsTask());
    }

    private static bool Everywhere(TestCluster cluster, ClusterVersion version) =>
        cluster.Running.Values.All(member => member.Cluster.Current.Version == version);

    private static async Task AssertRefusedAsync(EtcdError expected, TestCluster cluster, Action action, string version)
    {
        EtcdException refusal = await Assert.ThrowsAsync<EtcdException>(() => cluster["a"].DowngradeAsync(action, version, CancellationToken.None).AsTask());
        Assert.Same(expected, refusal.Error);
    }
}
