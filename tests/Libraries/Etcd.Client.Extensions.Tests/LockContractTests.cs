using Medallion.Threading;

namespace Etcd.Client.Extensions.Tests;

/// <summary>The contract of DistributedLock.Core.</summary>
public sealed class LockContractTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly string _prefix = $"{Guid.NewGuid()}/";
    private readonly EtcdClient _client;
    private readonly EtcdLockProvider _locks;

    public LockContractTests(SharedServer server)
    {
        _client = server.Etcd.CreateClient();
        _locks = new EtcdLockProvider(_client, _prefix);
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task KeyDeleted_TellsTheHolder()
    {
        await using IDistributedSynchronizationHandle held = await AcquireAsync("job");
        var told = new TaskCompletionSource();
        held.HandleLostToken.Register(told.SetResult);
        await _client.Kv.DeleteAsync(KeyRange.Prefix(_prefix), Cancellation);
        await told.Task.WaitAsync(s_patience, Cancellation);
    }

    [Fact]
    public async Task Release_AlsoTwiceAtOnce_IsNoLoss()
    {
        IDistributedSynchronizationHandle held = await AcquireAsync("job");
        CancellationToken lost = held.HandleLostToken;
        await Task.WhenAll(held.DisposeAsync().AsTask(), Task.Run(held.Dispose, Cancellation));
        await using IDistributedSynchronizationHandle next = await AcquireAsync("job");
        Assert.False(lost.IsCancellationRequested);
    }

    [Theory]
    [InlineData("orders/42", "orders")]
    [InlineData("orders", "orders/42")]
    [InlineData("orders/", "orders")]
    [InlineData("a/b/c", "a")]
    public async Task DifferentNames_AreDifferentLocks(string first, string second)
    {
        await using IDistributedSynchronizationHandle one = await AcquireAsync(first);
        await using IDistributedSynchronizationHandle? other = await TryAcquireAsync(second, TimeSpan.Zero);
        Assert.NotNull(other);
        Assert.Null(await TryAcquireAsync(first, TimeSpan.Zero));
        Assert.Null(await TryAcquireAsync(second, TimeSpan.FromMilliseconds(1)));
    }

    [Fact]
    public async Task FreeLock_IsTakenWithinAnyTimeout()
    {
        for (int i = 0; i < 20; i++)
        {
            await using IDistributedSynchronizationHandle? held = await TryAcquireAsync("job", TimeSpan.FromTicks(1));
            Assert.NotNull(held);
        }
    }

    /// <summary>Programs in other languages, and those built with earlier packages, lock with this recipe.</summary>
    [Fact]
    public async Task EtcdMutex_AndALockOfTheSameName_ExcludeEachOther()
    {
        await using Session session = await Session.StartAsync(_client, 60, Cancellation);
        var mutex = new EtcdMutex(session, _prefix + "orders/42");
        await using (await AcquireAsync("orders/42"))
            Assert.False(await mutex.TryLockAsync(Cancellation));
        Assert.True(await mutex.TryLockAsync(Cancellation));
        Assert.Null(await TryAcquireAsync("orders/42", TimeSpan.Zero));
    }

    [Fact]
    public async Task Contenders_BesideALongerName_HoldTheLockOneAtATime()
    {
        await using IDistributedSynchronizationHandle inner = await AcquireAsync("job/1");
        int holders = 0;
        await Task.WhenAll(Enumerable.Range(0, 12).Select(async _ =>
        {
            await using IDistributedSynchronizationHandle held = await AcquireAsync("job");
            Assert.Equal(1, Interlocked.Increment(ref holders));
            await _client.Kv.GetAsync("any", Cancellation);
            Interlocked.Decrement(ref holders);
        }));
    }

    [Fact]
    public async Task Waiter_Cancelled_LeavesTheQueue()
    {
        await using IDistributedSynchronizationHandle held = await AcquireAsync("job");
        using var cancel = new CancellationTokenSource();
        Task waiting = _locks.AcquireLockAsync("job", cancellationToken: cancel.Token).AsTask();
        while ((await _client.Kv.RangeAsync(KeyRange.Prefix(_prefix), Cancellation)).Count < 2)
            Assert.False(waiting.IsCompleted);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.Equal(1, (await _client.Kv.RangeAsync(KeyRange.Prefix(_prefix), Cancellation)).Count);
    }

    public void Dispose() => _client.Dispose();

    private ValueTask<IDistributedSynchronizationHandle> AcquireAsync(string name) =>
        _locks.AcquireLockAsync(name, s_patience, Cancellation);

    private ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(string name, TimeSpan timeout) =>
        _locks.TryAcquireLockAsync(name, timeout, Cancellation);
}
