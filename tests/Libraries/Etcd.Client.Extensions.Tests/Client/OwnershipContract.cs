using Etcd.Protocol.Rpc;
using Etcd.TestKit.Fakes;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

public sealed class OurOwnershipTests(OurServer server) : OwnershipContract(server), IClassFixture<OurServer>;

[SystemTest]
public sealed class GoOwnershipTests(GoServer server) : OwnershipContract(server), IClassFixture<GoServer>;

/// <summary>Locks and leaderships. Their leases last an hour, so nothing here happens by expiry.</summary>
public abstract class OwnershipContract(ClassServer server) : IDisposable
{
    private static readonly LockOptions s_lock = new() { TimeToLive = TimeSpan.FromHours(1) };
    private static readonly LeaderOptions s_leader = new() { TimeToLive = TimeSpan.FromHours(1), Value = "first" };

    private readonly string _name = Guid.NewGuid().ToString();
    private readonly EtcdClient _client = server.Connect();
    private readonly CancellationTokenSource _stop = new();
    private readonly Terms _work = new();

    [Fact]
    public async Task Lock_Released_GoesToTheNextWithAGreaterToken()
    {
        IEtcdLock first = await LockAsync();
        Assert.Null(await _client.TryLockAsync(_name, cancellationToken: Cancellation));
        Task<IEtcdLock> waiting = LockAsync();
        await _client.QueuedAsync(_name, 2);
        Assert.True(await OwnsAsync(first));
        Assert.False(waiting.IsCompleted);

        await first.DisposeAsync();

        await using IEtcdLock second = await waiting;
        Assert.True(second.FencingToken > first.FencingToken);
        Assert.Equal((false, true, false), (await OwnsAsync(first), await OwnsAsync(second), first.Lost.IsCancellationRequested));
    }

    [Theory]
    [InlineData("delete")]
    [InlineData("revoke")]
    public async Task Lock_TakenAway_IsLostAndGuardsNothing(string how)
    {
        await using IEtcdLock held = await LockAsync();
        var pair = (await _client.Kv.RangeAsync(KeyRange.Prefix(_name), Cancellation)).Kvs.Single();

        if (how == "delete")
            await _client.Kv.DeleteAsync(pair.Key, Cancellation);
        else
            await _client.Lease.RevokeAsync(pair.Lease, Cancellation);

        await CancelledAsync(held.Lost);
        Assert.False(await OwnsAsync(held));
    }

    [Fact]
    public async Task Lock_KeyOfAWaiterIsDeleted_ItQueuesAgain()
    {
        await using IEtcdLock first = await LockAsync();
        Task<IEtcdLock> waiting = LockAsync();
        await _client.QueuedAsync(_name, 2);

        await _client.Kv.DeleteAsync(KeyRange.Prefix(_name), Cancellation);

        await using IEtcdLock second = await waiting;
        Assert.True(await OwnsAsync(second));
    }

    // The calls are the grant, the write of the key, and the look at the queue.
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public async Task Lock_CancelledAtACall_LeavesTheQueue(int call, bool isSent)
    {
        await using IEtcdLock first = await LockAsync();
        var faults = new FaultyCalls();
        using EtcdClient other = server.Connect(faults);
        faults.BreakCall(call, isSent, _stop);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => other.LockAsync(_name, s_lock, _stop.Token).Soon());

        await _client.QueuedAsync(_name, 1);
    }

    [Theory]
    [InlineData(global::Grpc.Core.StatusCode.Unknown, "proposal dropped")]
    [InlineData(global::Grpc.Core.StatusCode.ResourceExhausted, "etcdserver: too many requests")]
    public async Task Lock_ReleaseFailsOnce_IsReleased(global::Grpc.Core.StatusCode code, string message)
    {
        var faults = new FaultyCalls();
        using EtcdClient other = server.Connect(faults);
        IEtcdLock held = await other.LockAsync(_name, s_lock, Cancellation);
        faults.OnNext(_ => throw new global::Grpc.Core.RpcException(new(code, message)));

        await held.DisposeAsync();

        await _client.QueuedAsync(_name, 0);
    }

    [Fact]
    public async Task ClientDisposed_HolderAndCandidateAreTold()
    {
        EtcdClient other = server.Connect();
        IEtcdLock held = await other.LockAsync(_name, s_lock, Cancellation);
        Task campaigning = other.RunAsLeaderAsync(_name, _work.RunAsync, s_leader, Cancellation);
        await _client.QueuedAsync(_name, 2);

        other.Dispose();

        await CancelledAsync(held.Lost);
        await held.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => campaigning.Soon());
    }

    [Fact]
    public async Task Leader_Lost_WaitsForTheWorkAndCampaignsAgain()
    {
        Task leading = LeadAsync();
        Term first = await _work.NextAsync();

        await _client.Kv.DeleteAsync(KeyRange.Prefix(_name), Cancellation);
        await CancelledAsync(first.Token);
        Assert.Null(await _client.GetLeaderAsync(_name, Cancellation));
        Assert.False(_work.HasStarted);
        first.End.SetResult();

        Term second = await _work.NextAsync();
        Assert.True(second.Leadership.FencingToken > first.Leadership.FencingToken);
        second.End.SetResult();
        await leading;
        await _client.QueuedAsync(_name, 0);
    }

    [Fact]
    public async Task Leader_Stopped_ResignsAfterTheWorkHasEnded()
    {
        Task leading = LeadAsync();
        Term first = await _work.NextAsync();
        Task next = _client.RunAsLeaderAsync(_name, _work.RunAsync, s_leader with { Value = "second" }, Cancellation);
        await _client.QueuedAsync(_name, 2);

        await _stop.CancelAsync();
        Assert.Equal("first", await _client.GetLeaderAsync(_name, Cancellation));
        await first.EndWhenCancelledAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leading);
        Term second = await _work.NextAsync();
        Assert.Equal("second", await _client.GetLeaderAsync(_name, Cancellation));
        RangeResponse leader = await new Election(_client, _name).ObserveAsync(Cancellation).FirstAsync(Cancellation);
        Assert.Equal("second", leader.Kvs[0].ValueAsString());
        second.End.SetResult();
        await next.Soon();
    }

    [Fact]
    public async Task Leader_WorkThrows_ResignsAndRethrows()
    {
        Task leading = LeadAsync();
        var thrown = new OperationCanceledException("a timeout of the work");

        (await _work.NextAsync()).End.SetException(thrown);

        Assert.Same(thrown, await Assert.ThrowsAsync<OperationCanceledException>(() => leading));
        await _client.QueuedAsync(_name, 0);
    }

    [Fact]
    public async Task Leader_OfALongerName_IsNotThisLeader()
    {
        await using IEtcdLock inner = await _client.LockAsync(_name + "/inner", s_lock, Cancellation);
        Assert.Null(await _client.GetLeaderAsync(_name, Cancellation));

        await _client.RunAsLeaderAsync(
            _name, async (_, token) => Assert.Equal("first", await _client.GetLeaderAsync(_name, token)), s_leader, Cancellation).Soon();
    }

    public void Dispose()
    {
        _client.Dispose();
        _stop.Dispose();
    }

    private Task<IEtcdLock> LockAsync() => _client.LockAsync(_name, s_lock, Cancellation).Soon();

    private Task LeadAsync() => _client.RunAsLeaderAsync(_name, _work.RunAsync, s_leader, _stop.Token).Soon();

    private async Task<bool> OwnsAsync(IEtcdOwnership held) => (await _client.Kv.Txn().If(held.IsOwner()).CommitAsync()).Succeeded;
}
