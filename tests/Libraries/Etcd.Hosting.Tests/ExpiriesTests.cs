using System.Buffers;
using System.Text;
using Etcd.Foundation.Health;
using Etcd.Foundation.Metrics;
using Etcd.Hosting.Health;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests;

public sealed class ExpiriesTests
{
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UnixEpoch);
    private readonly LogLines _lines = new();

    [Fact]
    public void OnlyWhatNobodyRenews_HasASeries_AWarning_AndADailyLine()
    {
        Expiry[] all = [In(35, "late"), In(9, "soon"), In(1, "renewed") with { IsRenewed = true }, In(0, "unseen") with { End = null }];
        (var registry, var health, var expiries) = (new MetricRegistry(), new HealthChecks(), new Expiries(() => all, _clock, _lines.Log));
        expiries.Declare(registry, health, static () => Task.CompletedTask);
        var text = new ArrayBufferWriter<byte>();
        registry.WriteText(text);
        string[] lines = Encoding.UTF8.GetString(text.WrittenSpan).Split('\n');
        Assert.Equal(["late", "soon"], lines.Where(static line => line is ['e', ..]).Select(static line => line.Split('"')[1]));
        HealthResult result = Assert.Single(health.Run());
        Assert.Equal((HealthRisk.Restart, Severity.Warning), (result.Risk, result.Level));
        Assert.Equal(
            ["has soon that expires on 1970-01-10", "has unseen whose expiry is unknown"],
            result.Problems.Select(static one => one.Summary));

        expiries.Log();
        expiries.Log();
        Assert.Equal(2, _lines.All.Count);
        _clock.Advance(TimeSpan.FromDays(10));
        expiries.Log();
        Assert.Equal(5, _lines.All.Count);
        Assert.Contains(_lines.All, static line => line.Contains("has soon that expired on", StringComparison.Ordinal));
    }

    private Expiry In(int days, string what) => new(what, what, _clock.GetUtcNow().AddDays(days)) { Cause = "", Fix = "" };
}
