using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Tests;

/// <summary>Findings are about the cluster as it is, whatever its counters and its learners remember.</summary>
public sealed class PresentStateTests
{
    [Theory]
    [InlineData(500, 500, 3, 0, false)]
    [InlineData(500, 500, 0, 0, false)]
    [InlineData(500, 500, 0, 1, true)]
    [InlineData(1_000_000, 0, 0, 8, true)]
    [InlineData(1_000_000, 0, 8, 1, false)]
    public void Disk_IsJudgedByTheSyncsBetweenTwoLooks(int fastBefore, int slowBefore, int fast, int slow, bool isReported)
    {
        ClusterFacts facts = Clusters.With(member =>
            member with { Earlier = Syncs(fastBefore, slowBefore), Metrics = Syncs(fastBefore + fast, slowBefore + slow) });

        var diagnosis = Diagnosis.Of(facts, []);

        Assert.Equal(isReported, !diagnosis.IsHealthy);
        Assert.Equal(slow == 0, diagnosis.NotChecked.Any(static gap => gap.Contains("slow syncs", StringComparison.Ordinal)));
    }

    [Fact]
    public void Standby_ThatStillNamesTheDeadLeader_DoesNotHideTheLostQuorum()
    {
        MemberFacts standby = Clusters.Member(4) with { IsLearner = true, Metrics = MetricSamples.Parse("etcd_server_is_standby 1") };
        MemberFacts survivor = Clusters.Member(3) with { LeaderId = 0 };
        ClusterFacts facts =
            Clusters.Healthy with { Members = [Clusters.Dead(Clusters.Member(1)), Clusters.Dead(Clusters.Member(2)), survivor, standby] };

        Assert.StartsWith("no quorum: 1 of 3", Diagnosis.Of(facts, []).Headline, StringComparison.Ordinal);
        Assert.Null(facts.Leader);
    }

    private static MetricSamples Syncs(int fast, int slow) => MetricSamples.Parse($$"""
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.002"} {{fast}}
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.256"} {{fast}}
        etcd_disk_wal_fsync_duration_seconds_bucket{le="0.512"} {{fast + slow}}
        etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} {{fast + slow}}
        etcd_disk_wal_fsync_duration_seconds_count {{fast + slow}}
        """);
}
