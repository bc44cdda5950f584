using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Internal;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Client.Extensions.Tests;

/// <summary>What callers of <see cref="IDistributedCache"/> rely on.
/// Microsoft's cache shows that the tests ask for the right things.</summary>
public abstract class CacheContract
{
    private static readonly DistributedCacheEntryOptions s_forEver = new();

    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected SettableClock Clock { get; } = new();

    protected abstract IDistributedCache Cache { get; }

    [Theory]
    [InlineData("")]
    [InlineData("a/b")]
    [InlineData("ä 😀\0")]
    public async Task Entry_IsSetReplacedAndRemoved(string key)
    {
        Assert.Null(Cache.Get(key));
        Cache.Refresh(key);
        Cache.Remove(key);
        Cache.Set(key, [1], s_forEver);
        await Cache.SetAsync(key, [], s_forEver, Cancellation);
        Assert.Equal(0, (await Cache.GetAsync(key, Cancellation))?.Length);
        Assert.Null(Cache.Get(key + "X"));
        await Cache.RemoveAsync(key, Cancellation);
        Assert.Null(Cache.Get(key));
    }

    [Fact]
    public void NullArguments_AreRejected()
    {
        Assert.Throws<ArgumentNullException>(() => Cache.Get(null!));
        Assert.Throws<ArgumentNullException>(() => Cache.Refresh(null!));
        Assert.Throws<ArgumentNullException>(() => Cache.Remove(null!));
        Assert.Throws<ArgumentNullException>(() => Cache.Set(null!, [], s_forEver));
        Assert.Throws<ArgumentNullException>(() => Cache.Set("k", null!, s_forEver));
        Assert.Throws<ArgumentNullException>(() => Cache.Set("k", [], null!));
    }

    [Fact]
    public void LongestExpirations_AreAccepted()
    {
        Cache.Set("absolute", [1], new() { AbsoluteExpiration = DateTimeOffset.MaxValue });
        Cache.Set("relative", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromDays(1000 * 365) });
        Cache.Set("sliding", [1], new() { SlidingExpiration = TimeSpan.MaxValue });
        Assert.All(["absolute", "relative", "sliding"], key => Assert.Equal([1], Cache.Get(key)));
    }

    [Theory]
    [InlineData(10, 20)]
    [InlineData(20, 10)]
    public void TwoAbsoluteExpirations_TheEarlierCounts(int absoluteMinutes, int relativeMinutes)
    {
        Cache.Set("k", [1], new()
        {
            AbsoluteExpiration = Clock.UtcNow.AddMinutes(absoluteMinutes),
            AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(relativeMinutes),
            SlidingExpiration = TimeSpan.FromHours(1),
        });
        Clock.Advance(TimeSpan.FromMinutes(9));
        Assert.NotNull(Cache.Get("k"));
        Clock.Advance(TimeSpan.FromMinutes(2));
        Assert.Null(Cache.Get("k"));
    }

    [Fact]
    public void Set_ReplacesTheExpiration()
    {
        Cache.Set("k", [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(1) });
        Cache.Set("k", [2], s_forEver);
        Clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal([2], Cache.Get("k"));
    }

    [Fact]
    public async Task Get_WhileTheEntryIsReplaced_NeverMisses()
    {
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) };
        await Cache.SetAsync("k", [0], sliding, Cancellation);
        Task writing =
            Task.Run(() => Parallel.ForAsync(0, 100, async (i, _) => await Cache.SetAsync("k", [(byte)i], sliding)), Cancellation);
        while (!writing.IsCompleted)
            Assert.NotNull(await Cache.GetAsync("k", Cancellation));
        await writing;
    }

    /// <summary>Microsoft's own cache takes its clock as an <see cref="ISystemClock"/>.</summary>
    protected sealed class SettableClock() : FakeTimeProvider(DateTimeOffset.UtcNow), ISystemClock
    {
        public DateTimeOffset UtcNow => GetUtcNow();
    }
}

public sealed class MicrosoftCacheContractTests : CacheContract
{
    public MicrosoftCacheContractTests() =>
        Cache = new MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions { Clock = Clock }));

    protected override IDistributedCache Cache { get; }
}

public sealed class EtcdCacheContractTests : CacheContract, IDisposable
{
    private readonly EtcdClient _client;
    private readonly string _prefix = $"{Guid.NewGuid()}/";

    public EtcdCacheContractTests(SharedServer server)
    {
        _client = server.Etcd.CreateClient();
        Cache = new EtcdCache(_client, _prefix, Clock);
    }

    protected override IDistributedCache Cache { get; }

    [Fact]
    public async Task Entry_ReplacedOrRemoved_LeavesNoLease()
    {
        List<long> leases = [];
        for (int i = 0; i < 3; i++)
        {
            await Cache.SetAsync("k", [1], new() { SlidingExpiration = TimeSpan.FromDays(14) }, Cancellation);
            leases.Add((await _client.Kv.GetAsync(_prefix + "k", Cancellation))!.Lease);
        }
        await Cache.RemoveAsync("k", Cancellation);
        Assert.DoesNotContain((await _client.Lease.ListAsync(Cancellation)).Leases, lease => leases.Contains(lease.ID));
    }

    [Fact]
    public async Task Set_OverAKeyOfSomebodyElse_LeavesItsLease()
    {
        await using Session session = await Session.StartAsync(_client, 60, Cancellation);
        await session.PutAsync(_prefix + "k", "not an entry of the cache", Cancellation);
        await Cache.SetAsync("k", [1], new(), Cancellation);
        Assert.True((await _client.Lease.TimeToLiveAsync(session.LeaseId, withKeys: false, Cancellation)).TTL > 0);
    }

    public void Dispose() => _client.Dispose();
}
