using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Testing;
using Etcd.TestKit;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>Locks, leaders and keys that expire, with authentication on, while members stop and start.</summary>
public sealed class ClusterFaultTests
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Lock_AllMembersRestart_IsStillHeldAndWatched()
    {
        await using EtcdTestServer etcd = await StartAsync(members: 1);
        using EtcdClient client = Connect(etcd.Endpoints, "root");
        await using IEtcdLock held = await client.LockAsync("job", new() { TimeToLive = s_hour }, Cancellation);
        Task<IEtcdLock> waiting = client.LockAsync("job", new() { TimeToLive = s_hour }, Cancellation);
        await client.QueuedAsync("job", 2);

        await etcd.RestartAsync(Cancellation);

        Assert.True((await client.Kv.Txn().If(held.IsOwner()).CommitAsync(Cancellation)).Succeeded);
        Assert.Equal((false, false), (held.Lost.IsCancellationRequested, waiting.IsCompleted));
        await client.Kv.DeleteAsync(held.IsOwner().Key, Cancellation);
        await CancelledAsync(held.Lost);
        await using IEtcdLock next = await waiting.Soon();
    }

    [Fact]
    public async Task Leader_NoQuorum_StopsTheWorkAndLeadsAgainLater()
    {
        await using EtcdTestServer etcd = await StartAsync(members: 2);
        using EtcdClient client = Connect(etcd.Endpoints, "root");
        using var stop = new CancellationTokenSource();
        var work = new Terms();
        Task leading = client.RunAsLeaderAsync("job", work.RunAsync, new() { TimeToLive = TimeSpan.FromSeconds(2) }, stop.Token);
        Term first = await work.NextAsync();

        await etcd.StopMemberAsync(1);
        await first.EndWhenCancelledAsync();
        await etcd.StartMemberAsync(1, Cancellation);

        Term second = await work.NextAsync();
        Assert.True(second.Leadership.FencingToken > first.Leadership.FencingToken);
        await stop.CancelAsync();
        await second.EndWhenCancelledAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leading.Soon());
    }

    [Fact]
    public async Task Calls_OfAUserWhoMayOnlyWrite_PutButDoNotCampaign()
    {
        await using EtcdTestServer etcd = await StartAsync(members: 1);
        using EtcdClient root = Connect(etcd.Endpoints, "root"), writer = Connect(etcd.Endpoints, "writer");
        using EtcdClient stranger = Connect(etcd.Endpoints, "stranger");
        var work = new Terms();

        await RejectedAsync(EtcdError.PermissionDenied, writer.Kv.PutAsync("other", "v", s_hour, Cancellation));
        await RejectedAsync(EtcdError.PermissionDenied, writer.LockAsync("other", new() { TimeToLive = s_hour }, Cancellation));
        await RejectedAsync(EtcdError.PermissionDenied, writer.RunAsLeaderAsync("other", work.RunAsync, null, Cancellation));
        await RejectedAsync(EtcdError.AuthFailed, stranger.RunAsLeaderAsync("other", work.RunAsync, null, Cancellation));
        await Wait.UntilAsync(async () => (await root.Lease.ListAsync(Cancellation)).Leases.Count == 0);

        await writer.Kv.PutAsync("allowed", "v", s_hour, Cancellation);
        Assert.NotEqual(0, (await root.Kv.GetAsync("allowed", Cancellation))!.Lease);

        static async Task RejectedAsync(EtcdError error, Task call) =>
            Assert.True((await Assert.ThrowsAsync<EtcdClientException>(() => call.Soon())).Is(error));
    }

    private static EtcdClient Connect(IReadOnlyList<string> endpoints, string user) =>
        new(new EtcdClientOptions { Endpoints = endpoints, Credentials = new(user, "secret") });

    private static async Task<EtcdTestServer> StartAsync(int members)
    {
        EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Members = members }, Cancellation);
        await etcd.EnableAuthenticationAsync(("writer", Permission.Types.Type.Write, KeyRange.One("allowed")));
        return etcd;
    }
}

public sealed class CutOffTests
{
    [Fact]
    public async Task Lock_HolderIsCutOff_IsLostBeforeTheNextHolderHasIt()
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Members = 3 }, Cancellation);
        using EtcdClient holder = new(etcd.Endpoints[0]), other = new(etcd.Endpoints[1]);
        await using IEtcdLock held = await holder.LockAsync("job", new() { TimeToLive = TimeSpan.FromSeconds(10) }, Cancellation);
        Task<IEtcdLock> waiting = other.LockAsync("job", cancellationToken: Cancellation);
        await other.QueuedAsync("job", 2);

        await etcd.StopMemberAsync(0);

        await using IEtcdLock next = await waiting.Soon();
        Assert.True(held.Lost.IsCancellationRequested);
    }
}
