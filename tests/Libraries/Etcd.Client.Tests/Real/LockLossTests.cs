using Etcd.Protocol.Errors;
using Etcd.TestKit.Fakes;
using Google.Protobuf;
using Core = Grpc.Core;

namespace Etcd.Client.Tests.Real;

/// <summary>Unlocks that the server refuses, and leases that it revokes early.</summary>
[SystemTest]
public class LockLossTests(RealEtcdFixture fixture)
{
    private const long Hour = 3600;

    private readonly FaultyCalls _faults = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Unlock_NewTokenIsRefusedToo_ReleasesTheLock()
    {
        using EtcdClient client = await ClientAsync();
        await using Session session = await Session.StartAsync(client, Hour, Cancelled);
        var mutex = new EtcdMutex(session, "loss/token");
        await mutex.LockAsync(Cancelled);
        _faults.OnNext(Refuse(EtcdError.InvalidAuthToken));
        _faults.OnNext(static authenticate => authenticate());
        _faults.OnNext(Refuse(EtcdError.InvalidAuthToken));

        await mutex.UnlockAsync(Cancelled);

        Assert.Empty((await client.Kv.RangeAsync(KeyRange.Prefix("loss/token/"), Cancelled)).Kvs);
    }

    [Fact]
    public async Task Lock_AfterARefusedUnlock_HasANewTokenAndSurvivesTheLateDelete()
    {
        using EtcdClient client = await ClientAsync();
        await using Session session = await Session.StartAsync(client, Hour, Cancelled);
        var mutex = new EtcdMutex(session, "loss/refused");
        await mutex.LockAsync(Cancelled);
        long first = mutex.FencingToken;
        Func<Task>? late = null;
        _faults.OnNext(send =>
        {
            late = send;
            throw FaultyCalls.Broken;
        });
        _faults.OnNext(Refuse(EtcdError.PermissionDenied));
        await Assert.ThrowsAsync<EtcdClientException>(() => mutex.UnlockAsync(Cancelled));

        await mutex.LockAsync(Cancelled);
        await late!();

        Assert.True((await client.Kv.Txn().If(mutex.IsOwner()).CommitAsync(Cancelled)).Succeeded);
        Assert.True(mutex.FencingToken > first);
    }

    [Theory]
    [InlineData("lock")]
    [InlineData("election")]
    [InlineData("key")]
    public async Task Session_LeaseIsRevoked_IsLostBeforeTheNextRenewal(string use)
    {
        using EtcdClient client = await ClientAsync();
        await using Session session = await Session.StartAsync(client, Hour, Cancelled);
        await (use switch
        {
            "lock" => new EtcdMutex(session, "loss/lock").LockAsync(Cancelled),
            "election" => new Election(client, "loss/election").CampaignAsync(session, ByteString.Empty, Cancelled),
            _ => session.PutAsync("loss/key", "", Cancelled),
        });

        await client.Lease.RevokeAsync(session.LeaseId, Cancelled);

        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(TimeSpan.FromMinutes(1), session.Lost));
    }

    private static Func<Func<Task>, Task> Refuse(EtcdError error) =>
        _ => throw new Core.RpcException(new Core.Status((Core.StatusCode)error.Code, error.Message));

    private async Task<EtcdClient> ClientAsync()
    {
        using EtcdClient plain = await fixture.ClientAsync();
        return new EtcdClient(new EtcdClientOptions { Endpoints = plain.Endpoints, Interceptors = [_faults], Credentials = new("user", "password") });
    }
}
