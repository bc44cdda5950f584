using Etcd.Protocol.Auth;
using Etcd.Testing;
using Etcd.TestKit;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

public sealed class AutoSyncTests
{
    [Fact]
    public async Task Client_WhoseOnlyEndpointIsRemoved_GoesOnAtTheOtherMembers()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Members = 3 }, Cancellation);
        await etcd.EnableAuthenticationAsync(("app", Permission.Types.Type.Readwrite, KeyRange.Prefix("/app/")));
        string first = new Uri(etcd.Endpoint).Authority;
        using var root = new EtcdClient(new EtcdClientOptions { Endpoints = [etcd.Endpoints[1]], Credentials = new("root", "secret") });
        using var client = new EtcdClient($"etcd://app:secret@{first}?prefix=/app/&auto-sync=100ms");
        await client.Kv.PutAsync("key", "kept", Cancellation);
        await Wait.UntilAsync(() => client.Endpoints.Count == 3);
        ulong id = (await root.Cluster.ListAsync(isSerializable: false, Cancellation)).Members.Single(static one => one.Name == "m1").ID;

        await etcd.StopMemberAsync(0);
        // The cluster rejects a removal until the others have been connected for some seconds.
        await Wait.UntilAsync(async () =>
        {
            await Record.ExceptionAsync(() => root.Cluster.RemoveAsync(id, Cancellation));
            return (await root.Cluster.ListAsync(isSerializable: false, Cancellation)).Members.Count == 2;
        });

        await Wait.UntilAsync(() => client.Endpoints.ToHashSet().SetEquals(etcd.Endpoints.Skip(1)));
        Assert.Equal("kept", await client.Kv.GetStringAsync("key", Cancellation));
    }
}
