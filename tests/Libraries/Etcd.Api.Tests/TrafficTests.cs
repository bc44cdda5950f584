using System.Text;
using Etcd.Api.Tests.Support;
using Etcd.Api.Traffic;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Traffic;

namespace Etcd.Api.Tests;

public sealed class TrafficTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void HeavyHitters_FarMoreNamesThanFit_StayWithinTheirStatedError(bool byBytes)
    {
        var random = new Random(1);
        var table = new HeavyHitters(byBytes);
        var truth = new Dictionary<string, long>(StringComparer.Ordinal);
        for (int i = 0; i < 100_000; i++)
        {
            // The heavy names change halfway, so that some enter a table that is full.
            string name = $"{i / 50_000}-{(int)Math.Pow(1e6, random.NextDouble())}";
            var call = new Tally(1, 0, 0, random.Next(1000));
            table.Add(name, call);
            truth[name] = truth.GetValueOrDefault(name) + (byBytes ? call.Bytes : 1);
        }
        Ranking ranking = table.Rank(Encoding.UTF8);
        long bound = truth.Values.Sum() * 2 / HeavyHitters.Capacity;
        Assert.InRange(ranking.Names.Max(static row => row.Error), 1, bound);
        foreach (RankedName row in ranking.Names)
        {
            long counted = byBytes ? row.Usage.Bytes : row.Usage.Reads;
            Assert.True(truth.Remove(row.Name.ToStringUtf8(), out long real));
            Assert.InRange(real, counted, counted + row.Error);
        }
        Assert.InRange(truth.Values.Max(), 1, ranking.UnlistedAtMost);
    }

    [Theory]
    [InlineData("/registry/pods/default/web", 2, "/registry/pods/")]
    [InlineData("app/config/x", 1, "app/")]
    [InlineData("/app/config", 2, "/app/")]
    [InlineData("app/config", 2, "app/")]
    [InlineData("/app/config", 3, "/app/config")]
    [InlineData("/config", 1, "/config")]
    [InlineData("/config", 2, "/config")]
    [InlineData("", 2, "")]
    public void Prefix_OfAKey_EndsAfterSoManyParts(string key, int depth, string prefix) =>
        Assert.Equal(prefix, Encoding.UTF8.GetString(TrafficSample.PrefixOf(Encoding.UTF8.GetBytes(key), depth)));

    [Fact]
    public async Task Count_TooManyCallers_RejectsTheLastAndStopsWhenTheyLeave()
    {
        var counter = new TrafficCounter(new ScriptedMember(), TimeProvider.System);
        var request = new TopRequest { DurationMs = 60_000 };
        using var leaving = new CancellationTokenSource();
        Task[] callers = [.. Enumerable.Range(0, 8).Select(_ => counter.CountAsync(request, leaving.Token))];
        EtcdException rejection = await Assert.ThrowsAsync<EtcdException>(() => counter.CountAsync(request, leaving.Token));
        Assert.Equal((StatusCode.ResourceExhausted, true), (rejection.Error.Code, counter.IsCounting));
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(callers));
        Assert.False(counter.IsCounting);
    }
}
