using System.Collections.Concurrent;
using Etcd.TestKit;
using Etcd.TestKit.Fakes;
using static Etcd.TestKit.Fakes.ScriptedHttpServer;

namespace Etcd.Archive.Stores.Tests;

/// <summary>Buckets of each cloud that fail for a while.</summary>
[SystemTest]
public sealed class BusyBucketTests : IDisposable
{
    private static readonly string s_whole = Response(200, "whole");

    private readonly SkippingClock _clock = new();
    private readonly ConcurrentQueue<string> _warnings = [];
    private readonly ScriptedHttpServer _bucket, _issuer;
    private Func<Request, string> _respond = static _ => s_whole;
    private int _issuerBusySeconds;

    public BusyBucketTests()
    {
        _bucket = new(request => _respond(request));
        _issuer = new(_ =>
            _clock.Seconds < _issuerBusySeconds ? Busy($"{_issuerBusySeconds}") : Response(200, """{"access_token":"a"}"""));
    }

    public static TheoryData<string> Clouds => ["s3", "azblob", "gs"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _bucket.Dispose();
        _issuer.Dispose();
    }

    [Theory]
    [MemberData(nameof(Clouds))]
    public async Task Member_IsToldToRetryLater_SendsNothingBefore(string cloud)
    {
        _respond = _ => _clock.Seconds < 7 ? Busy("7") : s_whole;
        using IObjectStore store = Open(cloud, isPatient: false);
        await ReadsWholeAsync(store);
        Assert.Equal(2, _bucket.Requests.Count);
    }

    [Theory]
    [InlineData("s3", "Thu, 01 Jan 1970 00:01:30 GMT", 2)]
    [InlineData("azblob", "90", 2)]
    [InlineData("gs", "soon", 25)]
    public async Task Command_BucketIsBusyBeyondTheTimeLimit_WaitsAndSaysSo(string cloud, string retryAfter, int maxRequests)
    {
        _respond = _ => _clock.Seconds < 90 ? Busy(retryAfter) : s_whole;
        using IObjectStore store = Open(cloud, isPatient: true);
        await ReadsWholeAsync(store);
        Assert.InRange(_bucket.Requests.Count, 2, maxRequests);
        Assert.Matches("fails: 503 .*; waiting", _warnings.First());
    }

    [Theory]
    [InlineData("azblob")]
    [InlineData("gs")]
    public async Task Command_TokenServiceIsBusy_WaitsAsItAsks(string cloud)
    {
        _issuerBusySeconds = 40;
        using IObjectStore store = Open(cloud, isPatient: true);
        await ReadsWholeAsync(store);
        Assert.Equal(2, _issuer.Requests.Count);
    }

    [Theory]
    [InlineData("1")]
    [InlineData("2000000000")]
    public async Task Command_BucketStaysBusy_GivesUpOnceForAllRequests(string retryAfter)
    {
        _respond = _ => Busy(retryAfter);
        using IObjectStore store = Open("s3", isPatient: true);
        for (int i = 0; i < 2; i++)
            await Failure.AssertAsync(store.ReadAsync("a", 9, Token), "fails: 503", "status page");
        Assert.InRange(_clock.Seconds, 0, 140);
    }

    [Theory]
    [MemberData(nameof(Clouds))]
    public async Task Command_ConnectionsAreCut_WaitsOnlyIfTheBucketHasWorked(string cloud)
    {
        using IObjectStore store = Open(cloud, isPatient: true);
        _respond = static _ => "";
        await Assert.ThrowsAsync<ArchiveException>(() => store.ReadAsync("a", 9, Token));
        Assert.Empty(_warnings);
        _respond = static _ => s_whole;
        await ReadsWholeAsync(store);
        _respond = _ => _clock.Seconds < 20 ? "" : s_whole;
        await ReadsWholeAsync(store);
    }

    [Theory]
    [MemberData(nameof(Clouds))]
    public async Task Download_IsCutAgainAndAgain_AsksOnlyForTheRest(string cloud)
    {
        _respond = static request => (request.Headers.GetValueOrDefault("x-ms-range") ?? request.Headers["Range"]) switch
        {
            "bytes=2-8" => Response(206, "ole", "Content-Range: bytes 2-4/5\r\n")[..^1],
            "bytes=4-8" => Response(206, "e", "Content-Range: bytes 4-4/5\r\n"),
            _ => s_whole[..^3],
        };
        using IObjectStore store = Open(cloud, isPatient: false);
        await ReadsWholeAsync(store);
    }

    [Theory]
    [MemberData(nameof(Clouds))]
    public async Task Download_IsCutAndTheRangeIsIgnored_BeginsAgain(string cloud)
    {
        _respond = _ => _bucket.Requests.Count == 1 ? s_whole[..^3] : s_whole;
        using IObjectStore store = Open(cloud, isPatient: false);
        await ReadsWholeAsync(store);
    }

    private static string Busy(string retryAfter) => Error(503, "SlowDown", headers: $"Retry-After: {retryAfter}\r\n");

    private static async Task ReadsWholeAsync(IObjectStore store) =>
        Assert.Equal("whole"u8.ToArray(), await store.ReadAsync("a", 9, Token));

    private IObjectStore Open(string cloud, bool isPatient)
    {
        AwsEnvironment.Use(_bucket.Endpoint);
        CloudEnvironment.Use(_bucket.Endpoint, _issuer.Endpoint);
        return ObjectStores.Open($"{cloud}://archive/etcd", TimeSpan.FromSeconds(30), _clock, isPatient ? _warnings.Enqueue : null);
    }
}
