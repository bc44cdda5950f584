using Etcd.Audit.Format;
using Etcd.Audit.Reading;

namespace Etcd.Audit.Tests;

public sealed class FloodTests
{
    [Fact]
    [OnlyOn(OsKind.Linux, "Ed25519")]
    public void RejectedCalls_WithoutEnd_AreCounted_AndLeaveTheHistory()
    {
        const int Seconds = 200, CallsPerSecond = 100;
        using var bench = new Bench();
        (bench.Options.MaxBytes, bench.Options.MaxBackups) = (4 << 20, 4);
        bench.Start().Put("history");
        for (int second = 0; second < Seconds; second++)
        {
            for (int call = 0; call < CallsPerSecond; call++)
                bench.Reject($"10.0.0.{call}:{second}");
            bench.Tick();
            bench.Step(afterSeconds: 1);
        }
        bench.Put("later");
        bench.Log.Dispose();

        AuditLine[] lines = bench.Lines;
        SearchResult found = new AuditSearch().Run(bench.Files, 1);
        Assert.Equal(
            ["history", "later"], lines.Where(static line => line.Index > 0).SelectMany(static line => line.Keys.Select(static key => key.Key)));
        Assert.Equal(
            Seconds * CallsPerSecond, found.CountedRejections + lines.Count(static line => line.Index == 0 && line.Keys.Any()));
        Assert.Contains(lines, static line => line.Text("address") == "10.0.0.1" && line.Details.Any());
        Assert.Empty(found.Verification.Problems);
    }
}
