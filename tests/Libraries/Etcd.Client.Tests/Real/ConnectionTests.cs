using Etcd.Protocol.Errors;
using Etcd.TestKit;

namespace Etcd.Client.Tests.Real;

public class ConnectionTests(RealEtcdFixture fixture)
{
    // Port 1 (tcpmux) is never in use on a test machine.
    private const string Dead = "127.0.0.1:1";

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact, SystemTest]
    public async Task Call_OneOfTwoMembersUnreachable_GoesToTheOther()
    {
        RealEtcd server = await fixture.ServerAsync();
        using var client = new EtcdClient(Dead, server.Endpoint);

        for (int i = 0; i < 10; i++)
            await client.Kv.PutAsync("connection/one-dead", $"{i}", Cancelled);
    }

    [Fact]
    public async Task Call_NobodyReachable_EndsWithTheDeadlineAndTellsWhy()
    {
        FailedAttempt attempt = await FailedCall.ForReasonAsync(new EtcdClientOptions { Endpoints = [Dead] }, Cancelled);

        Assert.Equal("/etcdserverpb.KV/Put", attempt.Method);
        Assert.Equal(
            "rpc error: code = DeadlineExceeded desc = latest balancer error: last connection error: connection error: desc = \"transport: Error while dialing: dial tcp 127.0.0.1:1: connect: connection refused\"",
            attempt.Problem);
    }

    [Fact, SystemTest]
    public async Task Call_ServerComesBack_ThatWaitedSucceeds()
    {
        await using RealEtcd server = await RealEtcd.StartAsync();
        using var client = new EtcdClient(server.Endpoint);
        await client.Kv.PutAsync("a", "1", Cancelled);
        await server.StopAsync();

        Task<Protocol.Rpc.PutResponse> waiting = client.Kv.PutAsync("a", "2", Cancelled);
        await server.StartAgainAsync();

        await waiting;
        Assert.Equal("2", (await client.Kv.GetAsync("a", Cancelled))!.Value.ToStringUtf8());
    }

    [Fact, SystemTest]
    public async Task SyncEndpoints_ReplacesThemByTheClusters()
    {
        RealEtcd server = await fixture.ServerAsync();
        using var client = new EtcdClient(Dead, server.Endpoint);

        await client.SyncEndpointsAsync(Cancelled);

        Assert.Equal([$"http://{server.Endpoint}"], client.Endpoints);
        await client.Kv.PutAsync("connection/synced", "x", Cancelled);
    }

    [Fact, SystemTest]
    public async Task SyncEndpoints_LetsARunningCallFinishAtItsEndpoint()
    {
        const string Key = "connection/watched";
        RealEtcd server = await fixture.ServerAsync();
        using var client = new EtcdClient(server.Endpoint);
        long revision = (await client.Kv.PutAsync(Key, "before", Cancelled)).Header.Revision;
        await using Watcher watcher = client.Watch.Open(Key, new WatchOptions { StartRevision = revision, ReportsResumption = true });
        await watcher.NextAsync(Cancelled);

        await Task.WhenAll(client.SyncEndpointsAsync(Cancelled), client.SyncEndpointsAsync(Cancelled));
        await client.Kv.PutAsync(Key, "after", Cancelled);

        Assert.Equal("after", Assert.Single((await watcher.NextAsync(Cancelled)).Events).Kv.ValueAsString());
    }

    [Fact]
    public async Task Call_PeerSpeaksNoHttp2_FailsAtOnce()
    {
        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        int port = ((System.Net.IPEndPoint)listener.LocalEndpoint).Port;
        _ = Task.Run(async () =>
        {
            while (true)
            {
                using System.Net.Sockets.TcpClient peer = await listener.AcceptTcpClientAsync(Cancelled);
                await peer.GetStream().WriteAsync("HTTP/1.1 400 Bad Request\r\n\r\n"u8.ToArray(), Cancelled);
            }
        }, Cancelled);
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [$"127.0.0.1:{port}"], RequestTimeout = TimeSpan.FromMinutes(1) });

        EtcdClientException refused = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("x", "y", Cancelled));

        // Which of the two depends on whether the garbage or the end of the connection is seen first.
        Assert.True(refused.Code is StatusCode.Internal or StatusCode.Unavailable, refused.Message);
    }
}
