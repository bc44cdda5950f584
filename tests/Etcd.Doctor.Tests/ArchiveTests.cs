using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

public sealed class ArchiveTests
{
    private const string Failing = "etcd_archive_failing_jobs 1\n", Lagging = "etcd_archive_lag_seconds 600\n";
    private const string Disproved = "etcd_archive_last_proof_failed 1\n", Overdue = "etcd_archive_proof_overdue 1\n";

    [Fact]
    public void Archive_NoneOrOnSomeMembersOrAFewSecondsBehind_IsHealthy() => Assert.All(
        [Clusters.Healthy, Archiving(null, "", null), Archiving("", "etcd_archive_lag_seconds 5\n", "")],
        static facts => Assert.True(Diagnosis.Of(facts, []).IsHealthy));

    [Theory]
    [InlineData("", Failing + Lagging, Severity.Warning, "the archive fails on member m2")]
    [InlineData(Failing + Lagging, Failing + Lagging, Severity.Error,
        "the archive fails on members m1, m2, and new writes cannot be restored")]
    [InlineData("", Lagging, Severity.Warning, "the archive lags on member m2: new writes cannot be restored yet")]
    [InlineData(Disproved + Overdue, Disproved, Severity.Error,
        "the archive's last proof failed: a restore may not give the cluster's data")]
    [InlineData(Overdue, Overdue, Severity.Warning, "the archive's proof is overdue")]
    public void Archive_WithAFault_IsOneFinding(string first, string second, Severity severity, string what)
    {
        Finding finding = Archiving(first, second, null).OnlyFinding();
        Assert.Equal((severity, what), (finding.Severity, finding.What));
        Assert.Equal($"etcdctl --endpoints=http://10.0.0.{(first.Length > 0 ? 1 : 2)}:2379 archive status", finding.Cure);
    }

    [Fact]
    public void Archive_OneMemberHasAnotherUrl_NamesIt()
    {
        ClusterFacts facts = Archiving("", "", null);
        MemberFacts other = Clusters.Member(3) with { Metrics = MetricSamples.Parse("etcd_archive_info{url_hash=\"b\"} 1\n") };
        Finding finding = (facts with { Members = [.. facts.Members.Take(2), other] }).OnlyFinding();
        Assert.StartsWith("member m3 and members m1, m2 differ in --archive-url", finding.What, StringComparison.Ordinal);
    }

    /// <param name="metrics">For each member; null if it does not archive.</param>
    private static ClusterFacts Archiving(params string?[] metrics) => Clusters.Healthy with
    {
        Members = [.. Clusters.Healthy.Members.Zip(metrics, static (member, text) =>
            text is null ? member : member with { Metrics = MetricSamples.Parse($"etcd_archive_info{{url_hash=\"a\"}} 1\n{text}") })],
    };
}
