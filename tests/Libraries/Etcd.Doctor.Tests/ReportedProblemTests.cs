using Etcd.Doctor.Facts;
using Etcd.Doctor.Stopping;
using Etcd.Foundation.Health;

namespace Etcd.Doctor.Tests;

/// <summary>Doctor and <c>ok-to-stop</c> pass on any check that a member declares, also one that they have never heard of.</summary>
public sealed class ReportedProblemTests
{
    private const string Passed = "etcd_health_check{check=\"toy\"} 0\n";

    [Theory]
    [InlineData("error", Severity.Error)]
    [InlineData("warning", Severity.Warning)]
    [InlineData("unknown", Severity.Warning)]
    [InlineData("a-level-of-a-later-version", Severity.Warning)]
    public void Problem_OfAnyLevel_IsNotHealthy(string level, Severity severity)
    {
        Finding finding = Clusters.WithMetrics(Problem("toy-part", "restore", level)).OnlyFinding();
        Assert.Equal(
            ("toy", severity, "member m2 is broken", "10.0.0.2"), (finding.Check, finding.Severity, finding.Message, finding.Machine));
    }

    [Fact]
    public void Problem_OfAllMembers_IsOneFindingWithCauseFixAndCommand()
    {
        Finding finding = AllWith(Problem("toy", "restore", "error", etcdctl: "toy\\nstatus")
            + "etcd_health_problem_detail_info{check=\"toy\",summary=\"is broken\",cause=\"it fell\",fix=\"glue it\"} 1\n").OnlyFinding();
        Assert.Equal(
            ("each of the members m1, m2, m3 is broken: it fell", "glue it", "etcdctl --endpoints=http://10.0.0.1:2379 toy status"),
            (finding.Message, finding.Fix, finding.Command));
    }

    [Theory]
    [InlineData(3, "member m2 is broken")]
    [InlineData(20, "the disk of member m2 has not responded for 20 s")]
    public void StalledDisk_IsOneFinding(int seconds, string what) => Assert.Equal(
        what,
        Clusters.WithMetrics($"{Problem("disk-delay", "service", "warning")}etcd_disk_stall_seconds {seconds}\n").OnlyFinding().Message);

    [Theory]
    [InlineData(0, true)]
    [InlineData(1, false)]
    public void Learner_IsToBePromoted_UnlessItIsAStandby(int isStandby, bool isAdvised)
    {
        ClusterFacts facts = Clusters.With(member =>
            member with { IsLearner = true, Metrics = MetricSamples.Parse($"etcd_server_is_standby {isStandby}\n") });

        Assert.Equal(
            isAdvised,
            Diagnosis.Of(facts, []).Findings.Any(static each => (each.Fix + each.Command).Contains("promote", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("false", false)]
    public void Learner_IsWaitedFor_IfTheLeaderPromotesLearners(string setting, bool isWaitedFor)
    {
        var metrics = MetricSamples.Parse($"etcd_server_shared_setting_info{{flag=\"auto-promote-learners\",value=\"{setting}\"}} 1\n");
        ClusterFacts facts = Clusters.Healthy with
        {
            Members = [Clusters.Member(1) with { Metrics = metrics }, Clusters.Member(2) with { IsLearner = true }, Clusters.Member(3)],
        };

        Assert.Equal(isWaitedFor, facts.OnlyFinding().Fix.StartsWith("wait", StringComparison.Ordinal));
    }

    [Fact]
    public void OnlyALearnerResponds_SaysThatTheQuorumIsUnknown()
    {
        ClusterFacts facts = Clusters.Healthy with { Members = [Clusters.Healthy.Members[1] with { IsLearner = true }], Refusal = "no" };
        Assert.Contains(
            Diagnosis.Of(facts, []).Findings, static each => each.Message.StartsWith("only a learner", StringComparison.Ordinal));
    }

    [Fact]
    public void SlowPart_ForAReaderThatIsNotRoot_StillHasItsFigure() => Assert.Equal(
        "member m2 is broken: a delay of 250 ms",
        Clusters.WithMetrics(Problem("link", "service", "warning") + "etcd_health_problem_delay_seconds{summary=\"is broken\"} 0.25\n")
            .OnlyFinding().Message);

    [Theory]
    [InlineData("0.9", null, "cpu")]
    [InlineData("0.9", "disk-delay", "disk")]
    [InlineData("0", "cpu-delay", "cpu")]
    public void SlowSyncs_AreBlamedOnThePartThatTheMemberNames(string pressure, string? reported, string blamed)
    {
        const string Syncs = "etcd_disk_wal_fsync_duration_seconds";
        string metrics = $"etcd_server_cpu_pressure_ratio {pressure}\n{Syncs}_count 500\n{Syncs}_bucket{{le=\"0.256\"}} 0\n"
            + $"{Syncs}_bucket{{le=\"0.512\"}} 500\n{Syncs}_bucket{{le=\"+Inf\"}} 500\n"
            + (reported is null ? "" : Problem(reported, "service", "warning"));

        Assert.Equal(blamed, Clusters.WithMetrics(metrics).OnlyFinding().Check);
    }

    [Fact]
    public void Healthy_SaysWhatItHasNotSeen()
    {
        Assert.Contains("each of the members m1, m3 runs Go's etcd", NotChecked(Clusters.WithMetrics(Passed)), StringComparison.Ordinal);
        Assert.Contains("no member has --archive-url", NotChecked(AllWith(Passed)), StringComparison.Ordinal);
        Assert.StartsWith(
            "the contents of the archive's objects", NotChecked(AllWith(Passed + "etcd_archive_info{url_hash=\"1\"} 1")), StringComparison.Ordinal);

        static string NotChecked(ClusterFacts facts) => string.Concat(Diagnosis.Of(facts, []).NotChecked);
    }

    [Theory]
    [InlineData("restart", "error", 2UL, false)]
    [InlineData("restart", "unknown", 2UL, false)]
    [InlineData("restart", "warning", 2UL, true)]
    [InlineData("restart", "error", 3UL, true)]
    [InlineData("service", "error", 3UL, false)]
    public void OkToStop_NamesTheProblemOfAMember(string risk, string level, ulong stopping, bool isOk)
    {
        var verdict = StopVerdict.Of(Clusters.WithMetrics(Problem("toy", risk, level)), [stopping], index: 9000);
        Assert.Equal(isOk, verdict.IsOk);
        Assert.Contains("m2 is broken", verdict.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void OkToStop_AMemberWithoutChecks_SaysSo() => Assert.EndsWith(
        "whether m3 could start again was not checked",
        StopVerdict.Of(Clusters.Healthy, [3], index: 9000).Reason, StringComparison.Ordinal);

    [Fact]
    public void OkToStop_AMemberThatDoesNotRespond_SaysWhatItHasNotChecked() => Assert.EndsWith(
        "whether m2 could start again was not checked",
        StopVerdict.Of(Clusters.With(Clusters.Dead), [2], index: 9000).Reason, StringComparison.Ordinal);

    [Fact]
    public void NoEndpointResponds_ClaimsNothingAboutTheQuorum()
    {
        var only = new MemberFacts { Endpoint = "https://10.0.0.1:2379", Problem = "connection refused" };
        var diagnosis = Diagnosis.Of(Clusters.Healthy with { Members = [only] }, ["etcdctl"]);
        Assert.StartsWith("cannot see the cluster", diagnosis.Headline, StringComparison.Ordinal);
        Assert.DoesNotContain(diagnosis.Findings, static finding => finding.Command.Contains("recover", StringComparison.Ordinal));
    }

    [Fact]
    public void FencedCluster_NamesTheMembersThatKnowNoFences()
    {
        ClusterFacts facts = AllWith(Passed);
        string fenced = Problem("archive-fence", "clients", "error") + "etcd_health_check{check=\"archive-fence\"} 2\n";
        facts = facts with { Members = [facts.Members[0] with { Metrics = MetricSamples.Parse(fenced) }, .. facts.Members.Skip(1)] };
        IEnumerable<Finding> found =
            Diagnosis.Of(facts, []).Findings.Where(static each => each.Message.Contains("ignores the fence", StringComparison.Ordinal));
        Assert.Equal(["m2", "m3"], found.Select(static each => each.Member));
    }

    private static string Problem(string check, string risk, string level, string etcdctl = "") =>
        $"{Passed}etcd_health_problem_info{{check=\"{check}\",risk=\"{risk}\",level=\"{level}\","
        + $"summary=\"is broken\",etcdctl=\"{etcdctl}\"}} 1\n";

    private static ClusterFacts AllWith(string metrics) => Clusters.Healthy with
    {
        Members = [.. Clusters.Healthy.Members.Select(member => member with { Metrics = MetricSamples.Parse(metrics) })],
    };
}
