using Etcd.Testing;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests;

public sealed class ConnectionLogTests
{
    [Fact]
    public async Task Outage_OfAClientThatOnlyWatches_IsOneWarningAndOneLineAtItsEnd()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(Cancellation);
        using var log = new RecordedLog();
        ServiceProvider services = new ServiceCollection()
            .AddSingleton<IConfiguration>(
                new ConfigurationBuilder().AddInMemoryCollection([new("ConnectionStrings:store", etcd.ConnectionString)]).Build())
            .AddLogging(logging => logging.AddProvider(log)).AddEtcdClient("store").BuildServiceProvider();
        EtcdClient client = services.GetRequiredService<EtcdClient>();
        await client.Kv.PutAsync("key", "", Cancellation);
        IAsyncEnumerator<KeyChange> changes = client.WatchFromAsync("key", 1, Cancellation).GetAsyncEnumerator(Cancellation);
        await changes.MoveNextAsync().Soon();
        Task<bool> waiting = changes.MoveNextAsync().AsTask();
        Assert.Empty(log.Lines);

        await etcd.StopMemberAsync(0);
        await Wait.UntilAsync(() => ((Connections.IConnection)client.Invoker).FailedOpenings > 2);
        await etcd.StartMemberAsync(0, Cancellation);
        await Wait.ForTextAsync(() => log.Text, "responds again");
        await services.DisposeAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => waiting.Soon());

        Assert.Equal(2, log.Lines.Count);
        Assert.StartsWith($"Warning: No connection to etcd at {client.Endpoints[0]}: ", log.Lines.First(), StringComparison.Ordinal);
        Assert.Equal($"Information: etcd at {client.Endpoints[0]} responds again", log.Lines.Last());
    }

    [Fact]
    public async Task Member_ThatFallsSilent_IsAWarning()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(Cancellation);
        using var relays = new FreezingRelays(new Uri(etcd.Endpoint).Port);
        using var log = new RecordedLog();
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = relays.Endpoints.Split(','), Logger = log });
        foreach (string _ in client.Endpoints)
            await client.Kv.GetAsync("key", Cancellation);

        relays.Freeze(0);
        await Task.WhenAll(client.Endpoints.Select(_ => client.Kv.GetAsync("key", Cancellation))).Soon();

        Assert.Contains($"Warning: No connection to etcd at {client.Endpoints[0]}: the member does not respond", log.Lines);
    }
}
