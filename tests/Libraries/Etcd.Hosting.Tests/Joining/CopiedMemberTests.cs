using Etcd.Client;
using Etcd.Hosting.Listening;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

/// <summary>A managed member that starts at another place than its cluster expects.</summary>
public sealed class CopiedMemberTests
{
    [Fact, SystemTest]
    public async Task Member_AtAnotherAddress_StaysOutUntilItsClusterKnowsThatAddress()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        await cluster.StopAsync("b");
        RealTool.Run("/bin/cp", ["-a", cluster.PathOf("b"), cluster.PathOf("moved")]).Succeeded();
        (var old, var moved) = (cluster.PortsOf("b"), cluster.PortsOf("moved"));
        string url = $"https://127.0.0.1:{moved.Peer}";
        Edit(cluster, "moved", (cluster.PathOf("b"), cluster.PathOf("moved")), ($":{old.Client}", $":{moved.Client}"));
        Edit(cluster, "moved", ($":{old.Peer}", $":{moved.Peer}"));
        ulong id = (await cluster.MembersAsync())[1].ID;
        using EtcdClient root = cluster.RootOf("a");

        Task start = cluster.StartAsync("moved");
        await cluster.UntilLoggedAsync($"run `etcdctl member update {id:x} --peer-urls={url}`");
        Assert.False(start.IsCompleted);
        await root.Cluster.UpdateAsync(id, [url]);
        await start;

        // The old machine returns, and neither its data nor its settings know of the move.
        using var stop = new CancellationTokenSource();
        start = cluster.StartAsync("b", stop.Token);
        await cluster.UntilLoggedAsync($"is running at {url}");
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
        Assert.Equal($"1 {url}\n", await File.ReadAllTextAsync(cluster.PathOf("b", "data/member/runs-elsewhere")));

        // The operator's word takes the place of the cluster's.
        await cluster.StopAsync("moved");
        Edit(cluster, "moved", ($":{moved.Peer}", $":{cluster.PortsOf("third").Peer}"));
        Edit(cluster, "moved", ($":{moved.Client}", $":{cluster.PortsOf("third").Client}"));
        cluster.Adjust += options => options.Member.MovedFrom = url;
        await cluster.StartAsync("moved").WaitAsync(TimeSpan.FromMinutes(1));
        await Wait.UntilAsync(async () => (await cluster.MembersAsync())[1].PeerURLs[0] != url);
    }

    [Fact, SystemTest]
    public async Task Copy_WithoutData_DoesNotReplaceTheOriginalThatItHasSeen()
    {
        await using ManagedCluster cluster = await ManagedCluster.StartNewAsync();
        await cluster.AddAsync("b");
        ulong id = (await cluster.MembersAsync())[1].ID;
        await Wait.UntilAsync(async () =>
            (await File.ReadAllTextAsync(cluster.PathOf("b", "ssl/member.state"))).Contains("running", StringComparison.Ordinal));
        Directory.CreateDirectory(cluster.PathOf("copy"));
        string[] files = [cluster.PathOf("b", "ca"), cluster.PathOf("b", "ssl"), cluster.PathOf("b", "etcd.yaml")];
        RealTool.Run("/bin/cp", ["-a", .. files, cluster.PathOf("copy")]).Succeeded();
        Edit(cluster, "copy", (cluster.PathOf("b"), cluster.PathOf("copy")));
        (int client, int peer) = cluster.PortsOf("copy");
        string url = $"https://127.0.0.1:{cluster.PortsOf("b").Peer}";
        cluster.Adjust += options =>
            (options.ListenClientUrls, options.ListenPeerUrls) = ([new($"https://127.0.0.1:{client}")], [new($"https://127.0.0.1:{peer}")]);

        using var stop = new CancellationTokenSource();
        Task start = cluster.StartAsync("copy", stop.Token);
        await cluster.UntilLoggedAsync("this member waits to rejoin");
        await Task.WhenAll(stop.CancelAsync(), Assert.ThrowsAnyAsync<OperationCanceledException>(() => start));
        await cluster.StopAsync("b");
        using var stopAgain = new CancellationTokenSource();
        start = cluster.StartAsync("copy", stopAgain.Token);
        await Wait.UntilAsync(async () =>
            (await cluster.MembersAsync()).All(member => member.ID != id) || cluster.Log.Split($"was seen running at {url}").Length > 2);

        Assert.Contains(await cluster.MembersAsync(), member => member.ID == id);
        await Task.WhenAll(stopAgain.CancelAsync(), Assert.ThrowsAnyAsync<OperationCanceledException>(() => start));

        // The operator says that the original is gone.
        cluster.Adjust += options => options.Member.MovedFrom = url;
        await cluster.StartAsync("copy").WaitAsync(TimeSpan.FromMinutes(1));
        Assert.DoesNotContain(await cluster.MembersAsync(), member => member.ID == id);
    }

    [Theory]
    [InlineData("https://localhost:2380", "https://0.0.0.0:2380", true)]
    [InlineData("https://localhost:2380", "https://127.0.0.1:2380", true)]
    [InlineData("https://127.0.0.1:2380", "https://127.0.0.2:2380", false)]
    [InlineData("https://127.0.0.1:2380", "https://0.0.0.0:2381", false)]
    public async Task ListedUrl_ThatIsNotAdvertised_CountsIfItLeadsToTheListener(string listed, string listener, bool leadsThere) =>
        Assert.Equal(leadsThere, await ListenAddress.LeadsToAsync(listed, [new Uri(listener)], TestContext.Current.CancellationToken));

    private static void Edit(ManagedCluster cluster, string folder, params (string Old, string New)[] changes)
    {
        string path = cluster.PathOf(folder, "etcd.yaml");
        foreach ((string old, string replacement) in changes)
            File.WriteAllText(path, File.ReadAllText(path).Replace(old, replacement, StringComparison.Ordinal));
    }
}
