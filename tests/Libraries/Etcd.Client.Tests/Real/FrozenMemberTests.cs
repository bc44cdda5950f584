using Etcd.Client.V2;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;

namespace Etcd.Client.Tests.Real;

/// <summary>One of two members stops responding, and closes no connection.</summary>
[SystemTest]
public sealed class FrozenMemberTests
{
    /// <summary>Well below the 30 s and 50 s after which timeouts and pings would help.</summary>
    private static readonly TimeSpan s_seconds = TimeSpan.FromSeconds(20);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>Each takes seconds of waiting, so they run at the same time.</summary>
    [Fact]
    public async Task Calls_OfEachKind_LeaveItWithinSeconds()
    {
        await using RealEtcd server = await RealEtcd.StartAsync("--enable-v2");
        Func<EtcdClient, FreezingRelays, Task>[] kinds =
            [PutAsync, LockAsync, CancelledReadsAsync, (client, relays) => QuietWatchAsync(client, relays, server), V2WatchAsync];
        await Task.WhenAll(kinds.Select(async kind =>
        {
            using var relays = new FreezingRelays(server.ClientPort);
            using var client = new EtcdClient($"etcd://{relays.Endpoints}");
            for (int i = 0; i < 2; i++)
                await client.Kv.GetAsync("connect", Cancelled);
            await kind(client, relays).WaitAsync(s_seconds, Cancelled);
            Assert.True(relays.HasFrozen);
        }));
    }

    private static async Task PutAsync(EtcdClient client, FreezingRelays relays)
    {
        relays.FreezeAt("lost"u8);

        var problem = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("lost", "", Cancelled));

        Assert.True(problem.MayHaveBeenCarriedOut);
        Assert.Equal($"connection error (code = Unavailable): {client.Endpoints[0]}: no answer", problem.Message);
        for (int i = 0; i < 4; i++)
            await client.Kv.PutAsync("next", "", Cancelled);
    }

    private static async Task LockAsync(EtcdClient client, FreezingRelays relays)
    {
        relays.FreezeAt("job/"u8);
        await using IEtcdLock held = await client.LockAsync("job", cancellationToken: Cancelled);
    }

    private static async Task CancelledReadsAsync(EtcdClient client, FreezingRelays relays)
    {
        relays.FreezeAt("impatient"u8);
        for (int inARow = 0; inARow < 4;)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(400));
            Task read = client.Kv.GetAsync("impatient", limit.Token);
            await read.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            inARow = read.IsCompletedSuccessfully ? inARow + 1 : 0;
        }
    }

    private static async Task QuietWatchAsync(EtcdClient client, FreezingRelays relays, RealEtcd server)
    {
        using var writer = new EtcdClient(server.Endpoint);
        long revision = (await writer.Kv.PutAsync("watched", "1", Cancelled)).Header.Revision;
        await using IAsyncEnumerator<KeyChange> changes =
            client.WatchFromAsync("watched", revision, Cancelled).GetAsyncEnumerator(Cancelled);
        await changes.MoveNextAsync();

        relays.Freeze(0);
        await writer.Kv.PutAsync("watched", "2", Cancelled);

        await changes.MoveNextAsync();
        Assert.Equal("2", changes.Current.Value);
    }

    private static async Task V2WatchAsync(EtcdClient v3, FreezingRelays relays)
    {
        Uri[] endpoints = [.. v3.Endpoints.Select(static each => new Uri($"http://{each}"))];
        using var client = new V2Client(new V2ClientOptions { Endpoints = endpoints });
        V2Response first = await client.Keys.SetAsync("w", "1", new V2SetOptions(), Cancelled);
        await client.Keys.SetAsync("w", "2", new V2SetOptions(), Cancelled);

        relays.Freeze(0);

        Assert.Equal("2", (await client.Keys.Watch("w", first.Node.ModifiedIndex, isRecursive: false).NextAsync(Cancelled)).Node.Value);
    }
}
