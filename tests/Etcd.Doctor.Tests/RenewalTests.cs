namespace Etcd.Doctor.Tests;

public sealed class RenewalTests
{
    private const string Managed = "etcd_pki_renewal_failing 0\n";

    [Fact]
    public void Certificate_ThatIsRenewedInTime_IsNoFinding()
    {
        long end = Clusters.Now.AddMinutes(1).ToUnixTimeSeconds();
        string metrics = Managed + $$"""etcd_tls_certificate_not_after_seconds{side="peer",kind="own",subject="CN=m2"} {{end}}""";
        Assert.Empty(Diagnosis.Of(Clusters.WithMetrics(metrics), ["etcdctl"]).Findings);
    }

    [Theory]
    [InlineData("etcd_pki_renewal_failing 1", "member m2 cannot renew", "| tail -1")]
    [InlineData("etcd_pki_ca_expiring 1", "expire within a year", " pki rotate")]
    [InlineData("etcd_pki_rotation_step 2", "at step 2 of 4", " pki rotate")]
    [InlineData(
        """etcd_pki_overdue_client_info{address="10.0.0.9",name="app",not_after="x"} 1""", "\"app\" has not renewed", " client renew")]
    [InlineData(
        """etcd_tls_rejected_caller_info{address="10.0.0.9",cause="Expired",common_name="app",side="client"} 1""",
        "expired", " client add app")]
    public void Problem_OfAManagedCluster_NamesItsCommand(string metric, string what, string cure)
    {
        Finding finding = Clusters.WithMetrics(Managed + metric).OnlyFinding();
        Assert.Contains(what, finding.What, StringComparison.Ordinal);
        Assert.EndsWith(cure, finding.Cure, StringComparison.Ordinal);
    }
}
