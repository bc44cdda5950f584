using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

public sealed class SharedNameTests
{
    [Theory]
    [InlineData("lb", "", "lb", "add lb to its --other-names, and restart it")]
    [InlineData("lb", "LB", "lb", null)]
    [InlineData("one", "", "three", null)]
    [InlineData("m1 m3 ::1", "", "m1 m3 ::1", null)]
    public void Voter_IsReported_OnlyWithoutANameThatMostVotersShare(string first, string second, string third, string? fix)
    {
        ClusterFacts facts = Clusters.Healthy with
        {
            Members = [.. Clusters.Healthy.Members.Zip([first, second, third], static (member, names) => member with
            {
                Metrics = MetricSamples.Parse("etcd_pki_renewal_failing 0"),
                Certificate = new("client own", member.Name, Clusters.Now.AddDays(9)) { Hosts = [member.Machine, .. names.Split(' ')] },
            })],
        };

        Assert.Equal(fix, Diagnosis.Of(facts, []).Findings.SingleOrDefault()?.Fix);
    }
}
