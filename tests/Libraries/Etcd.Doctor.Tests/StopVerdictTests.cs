using Etcd.Doctor.Facts;
using Etcd.Doctor.Stopping;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Tests;

public sealed class StopVerdictTests
{
    private const ulong Index = 9000;

    [Theory]
    [InlineData(true, "2 of 3 voters would be left healthy, and a quorum is 2", 3UL)]
    [InlineData(true, "m1 is the leader, so another will be elected", 1UL)]
    [InlineData(false, "1 of 3 voters would be left, and a quorum is 2", 2UL, 3UL)]
    public void HealthyCluster_KeepsItsQuorumWithoutOneMember(bool isOk, string reason, params ulong[] stopping) =>
        AssertVerdict(isOk, reason, Clusters.Healthy, stopping);

    [Fact]
    public void MemberThatShowsItsChecksOnlyToRoot_MayNotStop() => AssertVerdict(
        false, "ask as root", Clusters.With(static member => member with { WhyUnseen = Reading.MemberCall.NeedsRoot }), 2);

    [Theory]
    [InlineData("m2 does not respond (connection refused)")]
    [InlineData("m2 has never started")]
    [InlineData("m2 is behind: it has applied entry 8999 of 9000")]
    [InlineData("m2 has no leader")]
    [InlineData("m2 follows another leader")]
    [InlineData("m2 is still starting")]
    [InlineData("m2 does not report its state")]
    public void UnhealthyVoter_MayStopItselfAndNobodyElse(string reason)
    {
        ClusterFacts facts = Clusters.With(member => reason.Split(' ')[^1] switch
        {
            "refused)" => Clusters.Dead(member),
            "started" => member with { Endpoint = "" },
            "9000" => member with { AppliedIndex = Index - 1 },
            "leader" => member with { LeaderId = reason.Contains("another", StringComparison.Ordinal) ? 2UL : 0 },
            "starting" => member with { Metrics = MetricSamples.Parse("etcd_server_readiness 0\n") },
            _ => member with { AppliedIndex = 0 },
        });
        AssertVerdict(false, reason, facts, 3);
        AssertVerdict(true, "2 of 3", facts, 2);
    }

    [Theory]
    [InlineData("disk-delay")]
    [InlineData("cpu-delay")]
    public void SlowVoter_IsNoSpareForAQuickOne(string check)
    {
        MemberFacts Slow(MemberFacts member) => member with
        {
            Metrics = MetricSamples.Parse(
                $"etcd_health_problem_info{{check=\"{check}\",risk=\"service\",level=\"warning\",summary=\"is slow\",etcdctl=\"\"}} 1\n"),
        };

        AssertVerdict(false, "m2 is slow", Clusters.With(Slow), 3);
        AssertVerdict(true, "2 of 3", Clusters.With(Slow), 2);
        AssertVerdict(true, "2 of 3", Clusters.Healthy with { Members = [.. Clusters.Healthy.Members.Select(Slow)] }, 3);
    }

    /// <summary>In an idle cluster the command's own entry is the first that meets the hung disk, so no health check knows yet.</summary>
    [Fact]
    public void Voter_ThatHasAppliedTheEntryAndNotSavedIt_DoesNotCount()
    {
        AssertVerdict(false, "m2 is behind: its disk has entry 8999", Clusters.WithMetrics("etcd_disk_saved_index 8999\n"), 3);
        AssertVerdict(true, "2 of 3", Clusters.WithMetrics("etcd_disk_saved_index 9000\n"), 3);
    }

    [Fact]
    public void Voter_ThatFollowsALeaderWhichCannotReachIt_DoesNotCountAndIsReported()
    {
        var peers = MetricSamples.Parse("etcd_network_active_peers{Local=\"1\",Remote=\"2\"} 0\n");
        ClusterFacts facts =
            Clusters.Healthy with { Members = [Clusters.Member(1) with { Metrics = peers }, Clusters.Member(2), Clusters.Member(3)] };

        AssertVerdict(false, "m2 cannot be reached by the leader", facts, 3);
        AssertVerdict(true, "2 of 3", facts, 2);
        Assert.Equal("m2", facts.OnlyFinding().Member);
    }

    [Theory]
    [InlineData(Index - 1, Index, true)]
    [InlineData(Index, Index - 1, true)]
    [InlineData(Index, Index, false)]
    public void FollowerBesideADeadVoter_GetsTimeToCatchUp_IfItIsBehind(ulong applied, ulong saved, bool getsTime)
    {
        MemberFacts follower =
            Clusters.Member(2) with { AppliedIndex = applied, Metrics = MetricSamples.Parse($"etcd_disk_saved_index {saved}\n") };
        ClusterFacts facts = Clusters.Healthy with { Members = [Clusters.Member(1), follower, Clusters.Dead(Clusters.Member(3))] };

        Assert.Equal(getsTime, StopVerdict.Of(facts, [1], Index).MayChange);
    }

    [Fact]
    public void CorruptVoter_DoesNotCount() => AssertVerdict(
        false, "m2 has a CORRUPT alarm",
        Clusters.Healthy with { Alarms = [new AlarmMember { MemberID = 2, Alarm = AlarmType.Corrupt }] }, 3);

    [Fact]
    public void Learner_DoesNotCountAndMayStop()
    {
        ClusterFacts facts = Clusters.With(static member => member with { IsLearner = true });
        AssertVerdict(false, "1 of 2 voters would be left", facts, 3);
        AssertVerdict(true, "2 of 2", facts, 2);
    }

    [Fact]
    public void Leader_IsTheOnlyLinkBetweenTheOthers_MustNotStop()
    {
        static MemberFacts Linked(ulong id, ulong other) => Clusters.Member(id) with
        {
            Metrics = MetricSamples.Parse(
                $"etcd_network_active_peers{{Local=\"{id}\",Remote=\"1\"}} 1\n"
                + $"etcd_network_active_peers{{Local=\"{id}\",Remote=\"{other}\"}} 0\n"),
        };
        ClusterFacts facts = Clusters.Healthy with { Members = [Clusters.Member(1), Linked(2, 3), Linked(3, 2)] };
        AssertVerdict(false, "not connected to each other", facts, 1);
        AssertVerdict(true, "2 of 3", facts, 2);
    }

    private static void AssertVerdict(bool isOk, string reason, ClusterFacts facts, params ulong[] stopping)
    {
        var verdict = StopVerdict.Of(facts, stopping, Index);
        Assert.Contains(reason, verdict.Reason, StringComparison.Ordinal);
        Assert.Equal(isOk, verdict.IsOk);
    }
}
