using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Client.Extensions.Tests;

public sealed class CacheTests(SharedServer server)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Entry_SetReadRemoved_IsBytesThenNothing()
    {
        await using ServiceProvider services = server.Services(static each => each.AddEtcdCache());
        IDistributedCache cache = services.GetRequiredService<IDistributedCache>();

        await cache.SetAsync("page", [0, 255, 7], new DistributedCacheEntryOptions(), Cancellation);
        Assert.Equal([0, 255, 7], await cache.GetAsync("page", Cancellation));
        Assert.Equal([0, 255, 7], cache.Get("page"));

        await cache.RemoveAsync("page", Cancellation);
        Assert.Null(await cache.GetAsync("page", Cancellation));
    }

    [Fact]
    public async Task Entry_WithAbsoluteExpiration_EndsOnTime()
    {
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow);
        using EtcdClient client = server.Etcd.CreateClient();
        var cache = new EtcdCache(client, "absolute/", clock);

        await cache.SetAsync("a", [1], new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(10) }, Cancellation);
        clock.Advance(TimeSpan.FromMinutes(9));
        Assert.NotNull(await cache.GetAsync("a", Cancellation));
        clock.Advance(TimeSpan.FromMinutes(1));
        Assert.Null(await cache.GetAsync("a", Cancellation));
    }

    [Fact]
    public async Task Entry_WithSlidingExpiration_HasALeaseThatReadsRenew()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        var cache = new EtcdCache(client, "sliding/", TimeProvider.System);
        await cache.SetAsync("a", [1], new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) }, Cancellation);
        long lease = (await client.Kv.GetAsync("sliding/a", Cancellation))!.Lease;
        Assert.Equal(3600, (await client.Lease.TimeToLiveAsync(lease, withKeys: false, Cancellation)).GrantedTTL);

        await client.Lease.RevokeAsync(lease, Cancellation); // As when its time is over.

        Assert.Null(await cache.GetAsync("a", Cancellation));
    }

    [Fact]
    public async Task Set_EndInThePast_IsRefused()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        var cache = new EtcdCache(client, "past/", TimeProvider.System);

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            cache.SetAsync("a", [1], new DistributedCacheEntryOptions { AbsoluteExpiration = DateTimeOffset.UnixEpoch }, Cancellation));
    }
}
