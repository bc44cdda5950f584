using Etcd.Protocol.Errors;
using Etcd.Server.Workers;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Server.Tests.Workers;

public sealed class StallWatchTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly LogLines _lines = new();
    private readonly StallWatch _watch;

    public StallWatchTests() => _watch = new StallWatch(new MemberOptions { WalDirectory = "/log-disk" }, _clock, _lines.Log);

    [Fact]
    public async Task Sync_ThatHangs_FailsHealthChecksAndIsLoggedOnce()
    {
        _watch.LogBegins();
        _clock.Advance(TimeSpan.FromSeconds(8));
        _watch.Look();
        _watch.Look();
        EtcdException failure = await Assert.ThrowsAsync<EtcdException>(() => _watch.WaitForProgressAsync(CancellationToken.None).AsTask());
        Assert.EndsWith("the disk of the write-ahead log has not responded for 8 s", failure.Error.Message, StringComparison.Ordinal);
        Assert.Contains("path=/log-disk", Assert.Single(_lines.All), StringComparison.Ordinal);
        _watch.LogEnds();
        _watch.Look();
        Assert.Contains("responds again", _lines.All[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sync_ThatIsSlow_DelaysHealthChecksUntilItEnds()
    {
        _watch.LogBegins();
        _clock.Advance(TimeSpan.FromSeconds(1));
        Task check = _watch.WaitForProgressAsync(CancellationToken.None).AsTask();
        Assert.False(check.IsCompleted);
        _watch.LogBegins(); // The next one.
        _clock.Advance(TimeSpan.FromMilliseconds(50));
        await check.WaitAsync(TimeSpan.FromSeconds(30), CancellationToken.None);
    }
}
