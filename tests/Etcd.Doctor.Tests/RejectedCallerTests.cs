namespace Etcd.Doctor.Tests;

public sealed class RejectedCallerTests
{
    [Fact]
    public void Caller_WithACertificateOfTheOldCa_IsNamed()
    {
        Finding finding = Clusters.WithMetrics(
            """etcd_tls_rejected_caller_info{address="10.0.0.9",cause="UnknownAuthority",common_name="coredns",side="client"} 1""").OnlyFinding();
        Assert.StartsWith("\"coredns\" at 10.0.0.9 could not connect to the client port of member m2", finding.What, StringComparison.Ordinal);
        Assert.Equal((Severity.Warning, "10.0.0.2"), (finding.Severity, finding.Machine));
    }

    [Fact]
    public void Advice_ThatNamesAUser_NamesOnlyThatOne()
    {
        Finding finding = Assert.Single(Diagnosis.Of(Clusters.Healthy with { Refusal = "permission denied" }, ["etcdctl", "--user=app"]).Findings);
        Assert.Equal(["--user=root"], finding.Cure.Split(' ').Where(static word => word.StartsWith("--user", StringComparison.Ordinal)));
    }
}
