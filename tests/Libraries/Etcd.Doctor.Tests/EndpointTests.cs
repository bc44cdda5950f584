using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Tests;

/// <summary>Endpoints and members that are not what they seem: doctor must not advise to start what should stay stopped.</summary>
public sealed class EndpointTests
{
    private const string Managed = "etcd_pki_renewal_failing 0\n";
    private const string Started = "etcd_server_id{server_id=\"1\"} 1\nprocess_start_time_seconds";

    [Fact]
    public void FormerMembers_AfterARecovery_AreNeitherVotersNorToBeStarted()
    {
        ClusterFacts facts = Alone(Silent(2), Silent(3));

        Assert.Equal(1, facts.Majority);
        Assert.Equal(
            [(Severity.Warning, "etcdctl --endpoints=http://10.0.0.1:2379 member list --write-out=table")],
            Diagnosis.Of(facts, ["etcdctl"]).Findings.Select(static finding => (finding.Severity, finding.Command)).Distinct());

        static MemberFacts Silent(int id) => new() { Endpoint = $"http://10.0.0.{id}:2379", Problem = "connection refused" };
    }

    [Fact]
    public void FormerMember_ThatRunsAgain_IsAnError()
    {
        Finding finding = Alone(Clusters.Member(2)).OnlyFinding();
        Assert.Equal(
            (Severity.Error, "endpoint http://10.0.0.2:2379 is not a client URL of this cluster: it responds as member 2"),
            (finding.Severity, finding.Message));
        Assert.Equal("etcdctl --endpoints=http://10.0.0.1:2379,http://10.0.0.2:2379 endpoint status --write-out=table", finding.Command);
    }

    [Theory]
    [InlineData($"{Started} 100.5\n", true)]
    [InlineData($"{Started} 100\n", false)]
    [InlineData("process_start_time_seconds 200\n", false)] // A proxy.
    public void Endpoint_WithAMembersId_IsAnErrorIfItIsAnotherProcess(string metrics, bool isError)
    {
        MemberFacts member = Clusters.Member(1) with { Metrics = MetricSamples.Parse($"{Started} 100\n") };
        MemberFacts second = member with { Endpoint = "http://10.0.0.2:2379", Metrics = MetricSamples.Parse(metrics) };
        ClusterFacts facts = Clusters.Healthy with { Members = [member, .. ClusterSurvey.Unlisted([member, second], [member])] };

        Assert.Equal(isError ? [Severity.Error] : [], Diagnosis.Of(facts, []).Findings.Select(static finding => finding.Severity));
    }

    [Theory]
    [InlineData("http", null, true)]
    [InlineData("http", "the server speaks TLS", true)]
    [InlineData("http", "connection refused", false)]
    [InlineData("https", null, false)]
    public void NoLeader_AfterAllSwitchedToTlsAtOnce_NamesTheListedUrls(string listedScheme, string? problemOfOthers, bool isNamed)
    {
        MemberFacts Switched(MemberFacts member) => member with
        {
            LeaderId = 0,
            Endpoint = $"https://{member.Machine}:2379",
            ClientUrls = [$"{listedScheme}://{member.Machine}:2379"],
            PeerUrls = [$"http://{member.Machine}:2380"],
            Problem = member.Id == 1 ? null : problemOfOthers,
        };
        ClusterFacts facts = Clusters.Healthy with { Members = [.. Clusters.Healthy.Members.Select(Switched)] };

        Assert.Equal(isNamed, Diagnosis.Of(facts, []).Findings[0].Fix.Contains("member update", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("remote error: tls: revoked certificate", false)]
    [InlineData(MemberReader.AnotherMember, false)]
    [InlineData("connection refused", true)]
    public void Recovery_IsAdvisedOnlyIfTheOthersDoNotRun(string problem, bool isAdvised)
    {
        ClusterFacts facts = Clusters.Healthy with
        {
            Members = [.. Clusters.Healthy.Members.Select(one => one with { LeaderId = 0, Problem = one.Id == 1 ? null : problem })],
        };
        Assert.Equal(isAdvised, Diagnosis.Of(facts, []).Findings[0].Command.Contains("etcdutl recover", StringComparison.Ordinal));
    }

    [Fact]
    public void Member_UnderASecondName_IsNoFinding() =>
        Assert.Empty(Diagnosis.Of(Alone(Clusters.Member(1) with { Endpoint = "http://m1:2379" }), []).Findings);

    [Fact]
    public void Learner_ThatHasNotStarted_HasNoVote() => Assert.StartsWith(
        "member 2 was added as a learner",
        Clusters.With(static _ => new MemberFacts { Endpoint = "", Id = 2, IsLearner = true }).OnlyFinding().Message,
        StringComparison.Ordinal);

    [Theory]
    [InlineData(Managed, "remote error: tls: unknown certificate authority", "member replace m2")]
    [InlineData(Managed, "x509: certificate signed by unknown authority", "member replace m2")]
    [InlineData(Managed, "x509: certificate has expired or is not yet valid: current time 1 is before 2", "timedatectl set-ntp true")]
    [InlineData("", "remote error: tls: unknown certificate authority", "pki check --endpoint=http://10.0.0.2:2379")]
    public void Tls_FailsWithOneMember_HasAKnownCauseOnlyInAManagedCluster(string metrics, string problem, string fix)
    {
        MemberFacts other = Clusters.Member(1) with { Metrics = MetricSamples.Parse(metrics) };
        MemberFacts behind = Clusters.Member(2) with { Problem = problem, LeaderId = 0 };
        ClusterFacts facts = Clusters.Healthy with { Members = [other, behind, Clusters.Member(3)] };
        Assert.EndsWith(fix, facts.OnlyFinding().Command, StringComparison.Ordinal);
    }

    [Fact]
    public void Rotation_MissedByTheCallersOwnMember_IsNotBlamedOnTheOthers()
    {
        MemberFacts own = Clusters.Member(1) with { Metrics = MetricSamples.Parse(Managed), LeaderId = 0 };
        ClusterFacts facts = Clusters.Healthy with { Members = [own, Rejecting(2), Rejecting(3)] };

        Assert.DoesNotContain(Diagnosis.Of(facts, []).Findings, static finding => finding.Fix == "stop it, and replace it");

        static MemberFacts Rejecting(ulong id) =>
            Clusters.Member(id) with { Problem = "remote error: tls: unknown certificate authority", LeaderId = 0 };
    }

    private static ClusterFacts Alone(params MemberFacts[] endpoints)
    {
        MemberFacts[] members = [Clusters.Member(1)];
        return Clusters.Healthy with { Members = [.. members, .. ClusterSurvey.Unlisted([.. members, .. endpoints], members)] };
    }
}
