using Etcd.TestKit;

namespace Etcd.Client.Tests.Real;

/// <summary>A server that returns with the same cluster ID and a lower revision.</summary>
[SystemTest]
public sealed class WipedServerTests
{
    private static readonly LockOptions s_forAnHour = new() { TimeToLive = TimeSpan.FromHours(1) };

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Watch_Throws_TheHolderLosesItsLock_AndTheWaiterGetsIt()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        for (int i = 0; i < 20; i++)
            await client.Kv.PutAsync("key", "old", Cancelled);
        await using IEtcdLock held = await client.LockAsync("lock", s_forAnHour, Cancelled);
        Task<IEtcdLock> waiting = client.LockAsync("lock", s_forAnHour, Cancelled);
        await WaitForWatchersAsync(server, 2);
        // It shares its stream with those two, so they have their responses once it has an event.
        var fromLastPut = new WatchOptions { StartRevision = 21 };
        await using var changes = client.Watch.WatchAsync("key", fromLastPut, Cancelled).GetAsyncEnumerator(Cancelled);
        Assert.True(await changes.MoveNextAsync());

        await server.StopAsync();
        await using RealEtcd wiped = await RealEtcd.StartLikeAsync(server);

        Task next = changes.MoveNextAsync().AsTask().WaitAsync(Wait.Limit, Cancelled);
        var problem = await Assert.ThrowsAsync<EtcdClientException>(() => next);
        Assert.StartsWith("the revision went back from 23 to ", problem.Cause, StringComparison.Ordinal);
        await Wait.UntilAsync(() => held.Lost.IsCancellationRequested);
        await using IEtcdLock taken = await waiting.WaitAsync(Wait.Limit, Cancelled);
        Assert.True((await client.Kv.Txn().If(taken.IsOwner()).CommitAsync(Cancelled)).Succeeded);
    }

    internal static async Task WaitForWatchersAsync(RealEtcd server, int count)
    {
        using var http = new HttpClient();
        string line = $"etcd_debugging_mvcc_watcher_total {count}";
        await Wait.UntilAsync(async () =>
            (await http.GetStringAsync($"http://{server.Endpoint}/metrics", Cancelled)).Split('\n').Contains(line) ? null : $"no {line}");
    }
}
