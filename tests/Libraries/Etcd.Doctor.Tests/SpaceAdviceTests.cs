using System.Text;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Space;
using Google.Protobuf;

namespace Etcd.Doctor.Tests;

public sealed class SpaceAdviceTests
{
    [Fact]
    public void Quota_HistoryFillsIt_NamesTheKeyAndCompacts()
    {
        Finding finding = Diagnose(Sizes(100, 1700), Row("/app/", 1, 1, 1700), Row("/app/loop", 0, 1, 1700), Row("/other/", 1, 99, 0));

        Assert.EndsWith(
            "; the key /app/loop holds 94 % of the data (1 MiB live, 1.7 GiB of history)", finding.Message, StringComparison.Ordinal);
        Assert.StartsWith("a compaction helps, because 94 % of the data is history", finding.Fix, StringComparison.Ordinal);
        Assert.Contains(" compaction --physical 500 && ", finding.Command, StringComparison.Ordinal);
    }

    [Fact]
    public void Quota_ValuesFillIt_NamesTheirPrefixAndLeavesTheDeletionToTheOperator()
    {
        Finding finding = Diagnose(
            Sizes(1700, 100),
            Row("/registry/", 1, 1700, 100), Row("/registry/my events/", 2, 1200, 0), Row("/registry/pods/", 2, 500, 100));

        Assert.Contains("; the prefix /registry/my events/ holds 66 % of the data", finding.Message, StringComparison.Ordinal);
        Assert.StartsWith("a compaction alone does not help, because 5 % of the data is history", finding.Fix, StringComparison.Ordinal);
        Assert.EndsWith(" del --prefix -- '/registry/my events/'`", finding.Fix, StringComparison.Ordinal);
        Assert.Contains(" compaction --physical now && ", finding.Command, StringComparison.Ordinal);
        Assert.DoesNotContain(" del ", finding.Command, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/a\0b/", 1800, "; the prefix /a")]
    [InlineData("/a\u00ffb/", 1800, "; the prefix /a")]
    [InlineData("/small/", 100, "; no prefix or key stands out")]
    public void Quota_NoPrefixThatACommandCanName_AdvisesNoDeletion(string name, long live, string cause)
    {
        Finding finding = Diagnose(Sizes(1800, 0), Row(name, 1, live, 0));

        Assert.Contains(cause, finding.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(" del ", finding.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Quota_TwoUsersAreNearTheirShares_AdvisesNoDeletion()
    {
        const string Shares = """
            etcd_server_share_ratio{holder="billing",resource="database"} 0.99
            etcd_server_share_ratio{holder="web",resource="database"} 0.92
            """;

        Finding finding = Diagnose(Shares, Sizes(1800, 0), Row("/web/", 1, 1100, 0), Row("/billing/", 1, 700, 0));

        Assert.DoesNotContain(" del ", finding.Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Quota_KeysDoNotExplainIt_BlamesNoPrefix() =>
        Assert.EndsWith("writes are refused", Diagnose(Sizes(20, 0), Row("/app/", 1, 20, 0)).Message, StringComparison.Ordinal);

    private static Sizes Sizes(long liveMebibytes, long historyMebibytes) =>
        new() { LiveBytes = liveMebibytes << 20, HistoryBytes = historyMebibytes << 20 };

    private static UsageRow Row(string name, uint depth, long live, long history) =>
        new() { Name = ByteString.CopyFrom(name, Encoding.Latin1), Depth = depth, Sizes = Sizes(live, history) };

    private static Finding Diagnose(Sizes total, params UsageRow[] rows) => Diagnose(metrics: "", total, rows);

    private static Finding Diagnose(string metrics, Sizes total, params UsageRow[] rows)
    {
        ClusterFacts facts = Clusters.With(member => member with
        {
            DatabaseBytes = 1900L << 20,
            DatabaseInUseBytes = 1900L << 20,
            Metrics = MetricSamples.Parse("etcd_debugging_mvcc_current_revision 500\n" + metrics),
        });
        ILookup<bool, UsageRow> isPrefix = rows.ToLookup(static row => row.Depth > 0);
        var usage = new UsageResponse { Total = total, Prefixes = { isPrefix[true] }, Keys = { isPrefix[false] } };
        return (facts with { Usage = usage }).OnlyFinding();
    }
}
