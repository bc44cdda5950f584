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

    [Fact]
    public void Certificate_OfKubeadm_GetsKubeadmsCommands()
    {
        (long soon, long late) = (Clusters.Now.AddDays(9).ToUnixTimeSeconds(), Clusters.Now.AddYears(9).ToUnixTimeSeconds());
        Finding finding = Clusters.WithMetrics($$"""
            etcd_tls_certificate_not_after_seconds{side="peer",kind="own",subject="CN=m2"} {{soon}}
            etcd_tls_certificate_not_after_seconds{side="peer",kind="ca",subject="CN=etcd-ca"} {{late}}
            """).OnlyFinding();
        Assert.Contains("kubeadm certs renew etcd-peer", finding.Command, StringComparison.Ordinal);
    }
}
