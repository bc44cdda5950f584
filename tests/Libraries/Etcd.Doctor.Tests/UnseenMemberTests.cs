using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;

namespace Etcd.Doctor.Tests;

/// <summary>Members with a separate HTTP port that give the caller neither metrics nor their status.</summary>
public sealed class UnseenMemberTests
{
    [Theory]
    [InlineData(MemberCall.NeedsRoot, false)]
    [InlineData("there is no connection available", true)]
    public void LostQuorum_IsReportedOnlyOnEvidence(string why, bool isReported)
    {
        ClusterFacts facts = Clusters.Healthy with { Members = [new MemberFacts { Endpoint = "http://a:2379", WhyUnseen = why }] };
        var diagnosis = Diagnosis.Of(facts, ["etcdctl"]);
        Assert.False(diagnosis.IsHealthy);
        Assert.Equal(isReported, diagnosis.Findings.Any(static finding => finding.Check == "quorum"));
    }
}
