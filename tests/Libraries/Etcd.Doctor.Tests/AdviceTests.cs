using Etcd.Doctor.Facts;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Tests;

/// <summary>Advice names the real cause, works in the state at hand, and loses nothing.</summary>
public sealed class AdviceTests
{
    private const string SlowSyncs = """
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.256"} 1000
        etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 1000
        etcd_disk_wal_fsync_duration_seconds_count 1000
        """;

    [Theory]
    [InlineData("quota-backend-bytes", "the largest")]
    [InlineData("ca-dir", "etcd adopt")]
    [InlineData("cors", "the same")]
    public void Settings_ThatDiffer_AreAlignedInTheSafeDirection(string flag, string advice)
    {
        MemberFacts[] members = [.. Clusters.Healthy.Members.Select(member => member with
        {
            Metrics = MetricSamples.Parse($"etcd_server_shared_setting_info{{flag=\"{flag}\",value=\"{member.Name}\"}} 1"),
        })];

        Assert.Contains(advice, (Clusters.Healthy with { Members = members }).OnlyFinding().Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Alarm_ForTheOnlyMemberWithTheData_SavesItAndRemovesNobody()
    {
        ClusterFacts facts = Holding((1, 0), (40, 30), (1, 0)) with { Alarms = [new AlarmMember { MemberID = 2, Alarm = AlarmType.Corrupt }] };
        Finding finding = facts.OnlyFinding();
        Assert.Contains("(m1: revision 1, 0 keys; m2: revision 40, 30 keys; m3: revision 1, 0 keys)", finding.Message, StringComparison.Ordinal);
        Assert.Equal("etcdctl --endpoints=http://10.0.0.2:2379 snapshot save member-2.db --allow-stale", finding.Command);
    }

    [Fact]
    public void Alarm_ForAMemberWithLess_SavesItBeforeItIsRemoved()
    {
        ClusterFacts facts = Holding((40, 30), (1, 0), (40, 30)) with { Alarms = [new AlarmMember { MemberID = 2, Alarm = AlarmType.Corrupt }] };
        Assert.Matches("snapshot save member-2.db --allow-stale && .* member remove 2 && ", facts.OnlyFinding().Command);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Revisions_ThatDiffer_CountOnlyAfterSeveralLooks(bool lasts)
    {
        ClusterFacts facts = Holding((5, 4), (6, 5), (5, 4)) with { RevisionsDiffer = lasts };
        Assert.Equal(lasts ? ["data"] : Array.Empty<string>(), Diagnosis.Of(facts, []).Findings.Select(static finding => finding.Check));
    }

    [Theory]
    [InlineData(-1, false)]
    [InlineData(3, true)]
    public void Hashes_ThatDiffer_CountOnlyAtTheSameCompaction(long compacted, bool isHealthy)
    {
        ClusterFacts facts = Clusters.Healthy with
        {
            Members = [.. Clusters.Healthy.Members.Select(member => member with { Hash = member.Id == 2 ? new(8, compacted) : new(7, -1) })],
        };
        Assert.Equal(isHealthy, Diagnosis.Of(facts, []).IsHealthy);
    }

    [Fact]
    public void Members_ThatDifferOnlyInTheirHashes_AreToldApart_AndOneOfTheMajorityIsSaved()
    {
        ClusterFacts facts = Holding((5, 4), (5, 4), (5, 4));
        facts = facts with { Members = [.. facts.Members.Select(member => member with { Hash = new(member.Id == 1 ? 8u : 7u, -1) })] };

        Finding finding = facts.OnlyFinding();

        Assert.Contains("(m1: revision 5, 4 keys, hash 8; m2: revision 5, 4 keys, hash 7;", finding.Message, StringComparison.Ordinal);
        Assert.EndsWith("snapshot save member-2.db --allow-stale", finding.Command, StringComparison.Ordinal);
    }

    [Fact]
    public void Data_ThatWasNotCompared_IsNotCalledHealthy()
    {
        ClusterFacts all = Clusters.Healthy;
        ClusterFacts[] uncompared = [all with { LacksComparableHashes = true }, all with { LacksLeaseLists = true }];

        Assert.True(Diagnosis.Of(all, []).IsHealthy);
        Assert.All(uncompared.Select(static facts => Diagnosis.Of(facts, [])), static diagnosis =>
            Assert.Equal((false, 0, "incomplete"), (diagnosis.IsHealthy, diagnosis.Findings.Count, diagnosis.Headline.Split(':')[0])));
    }

    [Fact]
    public void Data_WithoutComparableHashes_IsNotChecked() => Assert.Contains(
        Diagnosis.Of(Clusters.Healthy with { LacksComparableHashes = true }, []).NotChecked,
        static gap => gap.StartsWith("whether all members have the same data", StringComparison.Ordinal));

    [Fact]
    public void SecondMember_ThatNeverCame_IsDroppedByForceAndNotByACallThatNeedsIt()
    {
        ClusterFacts facts = Clusters.Healthy with { Members = [Clusters.Member(1) with { LeaderId = 0 }, new MemberFacts { Endpoint = "", Id = 2 }] };
        IReadOnlyList<Finding> findings = Diagnosis.Of(facts, ["etcdctl"]).Findings;
        Assert.Contains("--force-new-cluster", findings[0].Message, StringComparison.Ordinal);
        Assert.Contains("force-new-cluster: true", findings[0].Fix, StringComparison.Ordinal);
        Assert.All(findings, static finding => Assert.Contains("ETCD_FORCE_NEW_CLUSTER", finding.Command, StringComparison.Ordinal));
    }

    [Fact]
    public void Member_WithoutData_IsNotBlamedOnCredentials()
    {
        MemberFacts waiting = Clusters.Member(1) with { LeaderId = 0, Metrics = MetricSamples.Parse("etcd_server_readiness 0") };
        Finding finding = (Clusters.Healthy with { Members = [waiting], Refusal = "there is no connection available" }).OnlyFinding();
        Assert.Contains("has had its cluster's data yet", finding.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(SlowSyncs + "\netcd_server_cpu_pressure_ratio 0.9", "cpu")]
    [InlineData(SlowSyncs + "\netcd_server_cpu_pressure_ratio 0.1", "disk")]
    [InlineData("etcd_disk_stall_seconds 30", "disk")]
    [InlineData("etcd_server_readiness 0", "members")]
    public void Metrics_OfOneCause_NameThatCause(string metrics, string check) => Assert.Equal(check, Clusters.WithMetrics(metrics).OnlyFinding().Check);

    private static ClusterFacts Holding(params (long Revision, long Keys)[] data) => Clusters.Healthy with
    {
        Members = [.. Clusters.Healthy.Members.Zip(data, static (member, held) => member with
        {
            Metrics = MetricSamples.Parse($"etcd_debugging_mvcc_current_revision {held.Revision}\netcd_debugging_mvcc_keys_total {held.Keys}"),
        })],
    };
}
