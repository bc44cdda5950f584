namespace Etcd.Doctor.Tests;

public sealed class RejectedCallerTests
{
    [Fact]
    public void Advice_ThatNamesAUser_NamesOnlyThatOne()
    {
        Finding finding = Assert.Single(Diagnosis.Of(Clusters.Healthy with { Refusal = "permission denied" }, ["etcdctl", "--user=app"]).Findings);
        Assert.Equal(["--user=root"], finding.Command.Split(' ').Where(static word => word.StartsWith("--user", StringComparison.Ordinal)));
    }
}
