using Etcd.Testing;
using Etcd.TestKit;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>A client whose second endpoint, which it has never used, serves a cluster with another ID.</summary>
public sealed class ReplacedClusterTests
{
    private const string Replaced = "the cluster was replaced, so read your keys again";
    private const string Foreign = "list only members of one cluster as endpoints";

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task Put_AfterTheOldClusterHasLostItsQuorum_FailsOnceWithoutWriting(int oldMembers, bool hasPassword)
    {
        await using EtcdTestServer old = await StartAsync(oldMembers, hasPassword), restored = await StartAsync(1, hasPassword);
        using EtcdClient client = Connect(hasPassword, old.Endpoint, restored.Endpoint), direct = Connect(hasPassword, restored.Endpoint);
        await (hasPassword ? client.AuthenticateAsync(Cancellation) : client.Kv.GetAsync("key", Cancellation));
        await old.StopMemberAsync(oldMembers - 1);

        var problem = await Assert.ThrowsAsync<EtcdClientException>(() => client.Kv.PutAsync("key", "blind", Cancellation));

        Assert.EndsWith(Replaced, problem.Description, StringComparison.Ordinal);
        Assert.Null(await direct.Kv.GetAsync("key", Cancellation));
        await old.StopMemberAsync(0);
        for (int i = 0; i < 4; i++)
            await client.Kv.GetAsync("key", Cancellation);
        await client.Kv.PutAsync("key", "new", Cancellation);
        Assert.Equal("new", await direct.Kv.GetStringAsync("key", Cancellation));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cluster_ThatHasServedBesideTheClients_IsNotUsedDuringAnOutage(bool hasPassword)
    {
        await using EtcdTestServer own = await StartAsync(1, hasPassword), other = await StartAsync(1, hasPassword);
        using EtcdClient client = Connect(hasPassword, own.Endpoint, other.Endpoint), direct = Connect(hasPassword, other.Endpoint);
        await Wait.UntilAsync(IsRejectedAsync);

        await own.StopMemberAsync(0);

        for (int i = 0; i < 3; i++)
            await Wait.UntilAsync(IsRejectedAsync);
        Assert.Null(await direct.Kv.GetAsync("key", Cancellation));
        await own.StartMemberAsync(0, Cancellation);
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(() => client.Kv.GetAsync("key", Cancellation)) is null);

        async Task<bool> IsRejectedAsync()
        {
            Exception? problem = await Record.ExceptionAsync(() => client.Kv.PutAsync("key", "own", Cancellation));
            Assert.DoesNotContain(Replaced, problem?.Message ?? "", StringComparison.Ordinal);
            return problem?.Message.EndsWith(Foreign, StringComparison.Ordinal) ?? false;
        }
    }

    private static EtcdClient Connect(bool hasPassword, params string[] endpoints) =>
        new(new EtcdClientOptions { Endpoints = endpoints, Credentials = hasPassword ? new("root", "secret") : null });

    private static async Task<EtcdTestServer> StartAsync(int members, bool hasPassword)
    {
        EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Members = members }, Cancellation);
        if (hasPassword)
            await etcd.EnableAuthenticationAsync();
        return etcd;
    }
}
