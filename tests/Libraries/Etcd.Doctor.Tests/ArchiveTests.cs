using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

public sealed class ArchiveTests
{
    private const string Reports = "etcd_health_check{check=\"disk\"} 0\n";

    [Fact]
    public void Archive_NoneOrOnAllMembersThatCanOrAFewSecondsBehind_IsHealthy() => Assert.All(
        [Clusters.Healthy, Archiving(null, "", null), Archiving("", "etcd_archive_lag_seconds 5\n", "")],
        static facts => Assert.True(Diagnosis.Of(facts, []).IsHealthy));

    [Theory]
    [InlineData(200, "member m2 does not follow the archive, which other members keep current")]
    [InlineData(100, "member m2 has an archive that lags")]
    public void Archive_LagsForOneMember_IsComparedWithTheOthers(int othersNewest, string expected)
    {
        const string Newest = "etcd_archive_newest_recoverable_timestamp_seconds";
        const string Lag = "etcd_health_problem_info{check=\"archive-writing\",level=\"warning\",summary=\"has an archive that lags\"} 1\n";
        string others = $"{Reports}{Newest} {othersNewest}\n";
        Finding finding = Archiving(others, $"{Reports}{Lag}{Newest} 100\netcd_archive_lag_seconds 72\n", others).OnlyFinding();
        Assert.Equal(expected, finding.Message);
    }

    [Fact]
    public void Archive_OneMemberHasNone_NamesIt()
    {
        ClusterFacts facts = Archiving(Reports, Reports, null);
        MemberFacts other = Clusters.Member(3) with { Metrics = MetricSamples.Parse(Reports) };
        Finding finding = (facts with { Members = [.. facts.Members.Take(2), other] }).OnlyFinding();
        Assert.StartsWith("--archive-url is not set on member m3", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Archive_OneMemberSeesAnotherFolder_NamesIt()
    {
        Finding finding = Archiving([.. "xxy".Select(static id => $"etcd_archive_timeline_info{{id=\"{id}\"}} 1\n")]).OnlyFinding();
        Assert.StartsWith("member m3 and members m1, m2 see different archives", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Archive_OneMemberHasAnotherRetention_NamesIt()
    {
        Finding finding = Archiving([.. "991".Select(static time => $"etcd_archive_retention_seconds {time}\n")]).OnlyFinding();
        Assert.StartsWith("member m3 and members m1, m2 differ in --archive-retention", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Archive_OneMemberHasAnotherUrl_NamesIt()
    {
        ClusterFacts facts = Archiving("", "", null);
        MemberFacts other = Clusters.Member(3) with { Metrics = MetricSamples.Parse("etcd_archive_info{url_hash=\"b\"} 1\n") };
        Finding finding = (facts with { Members = [.. facts.Members.Take(2), other] }).OnlyFinding();
        Assert.StartsWith("member m3 and members m1, m2 differ in --archive-url", finding.Message, StringComparison.Ordinal);
    }

    /// <param name="metrics">For each member; null if it does not archive.</param>
    private static ClusterFacts Archiving(params string?[] metrics) => Clusters.Healthy with
    {
        Members = [.. Clusters.Healthy.Members.Zip(metrics, static (member, text) =>
            text is null ? member : member with { Metrics = MetricSamples.Parse($"etcd_archive_info{{url_hash=\"a\"}} 1\n{text}") })],
    };
}
