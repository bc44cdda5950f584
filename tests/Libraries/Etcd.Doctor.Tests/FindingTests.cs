using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Foundation.Health;
using Etcd.Protocol.Rpc;

namespace Etcd.Doctor.Tests;

/// <summary>Each fault alone: what is said, how bad it is, and what mends it.</summary>
public sealed class FindingTests
{
    private const string Start = "timeout 20 systemctl start etcd || journalctl --unit=etcd --lines=50";
    private const string StartOrRecover = Start + " # if most members are lost for good: etcdutl recover --help";
    private const string AtTheOthers = "etcdctl --endpoints=http://10.0.0.1:2379,http://10.0.0.3:2379";

    [Theory]
    [InlineData(1, Severity.Warning, "cannot be reached from here")]
    [InlineData(0, Severity.Error, "its peers are not connected to it")]
    public void MemberThatAdvertisesLoopback_IsJudgedByItsPeers(int connections, Severity severity, string text)
    {
        const string Url = "http://127.0.0.1:2379";
        var peers = MetricSamples.Parse($"etcd_network_active_peers{{Local=\"1\",Remote=\"2\"}} {connections}\n");
        MemberFacts here = Clusters.Member(1) with { ClientUrls = [Url], Metrics = peers };
        MemberFacts there = Clusters.Member(2) with { Endpoint = Url, Problem = MemberReader.AnotherMember };

        Finding found = (Clusters.Healthy with { Members = LocalUrls.Explain([here, there, Clusters.Member(3)]) }).OnlyFinding();

        Assert.Equal(severity, found.Severity);
        Assert.Matches(text, found.Message);
    }

    [Fact]
    public void TwoVoters_AreAWarning()
    {
        MemberFacts[] two =
            [.. Clusters.Healthy.Members.Take(2).Select(static one => one with { PeerUrls = [$"http://{one.Machine}:2380"] })];
        Assert.Matches("two voters", (Clusters.Healthy with { Members = two }).OnlyFinding().Message);
    }

    [Fact]
    public void Healthy_NothingIsWrong_SaysWhoLeads()
    {
        var diagnosis = Diagnosis.Of(Clusters.Healthy, ["etcdctl"]);
        Assert.True(diagnosis.IsHealthy);
        Assert.Equal("healthy: all 3 members answer, m1 leads", diagnosis.Headline);
    }

    [Fact]
    public void Members_OneDoesNotAnswer_StartsItOnItsMachine()
    {
        Finding finding = Clusters.With(Clusters.Dead).OnlyFinding();
        Assert.Equal(("members", Severity.Error, "10.0.0.2", Start), (finding.Check, finding.Severity, finding.Machine, finding.Command));
        Assert.Equal("member m2 does not answer at http://10.0.0.2:2379: connection refused", finding.Message);
    }

    [Theory]
    [InlineData("m2.peers.shop.svc")]
    [InlineData("m2.peers.shop.svc.cluster.local")]
    public void Members_APodDoesNotAnswer_ShowsThePod(string host)
    {
        Finding finding = Clusters.With(member => Clusters.Dead(member) with { Machine = host }).OnlyFinding();
        Assert.Equal("kubectl --namespace shop describe pod m2; kubectl --namespace shop logs m2 --tail=50", finding.Command);
        Assert.Empty(finding.Machine);
    }

    [Fact]
    public void Clocks_OfAPod_AreSetOnItsNode()
    {
        Finding finding = Clusters.With(static pod => pod with { Machine = "m2.peers.shop.svc", ClockAhead = TimeSpan.FromMinutes(1) })
            .OnlyFinding();
        Assert.Equal(("the node of pod m2", "timedatectl set-ntp true"), (finding.Machine, finding.Command));
    }

    [Fact]
    public void Members_OneOfALargeClusterDoesNotAnswer_WarnsOfARestart()
    {
        ClusterFacts facts = Clusters.With(Clusters.Dead);
        static MemberFacts Large(MemberFacts member) => member with { DatabaseBytes = 500_000_000, DatabaseInUseBytes = 500_000_000 };
        facts = facts with { Members = [.. facts.Members.Select(Large)] };
        Assert.StartsWith(
            "if it runs, it may be loading, receiving or repairing 500 MB", facts.OnlyFinding().Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Members_OneHasNeverRun_NamesItsRemoval()
    {
        Finding finding = Clusters.With(member => new MemberFacts { Endpoint = "", Id = member.Id }).OnlyFinding();
        Assert.Equal("etcdctl --endpoints=http://10.0.0.1:2379,http://10.0.0.3:2379 member remove 2", finding.Command);
    }

    [Fact]
    public void Members_LearnerHasCaughtUp_IsPromoted() =>
        Assert.Equal($"{AtTheOthers} member promote 2", Clusters.With(member => member with { IsLearner = true }).OnlyFinding().Command);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Members_OneWaitsForASnapshot_IsNotHealthy(int readiness)
    {
        MetricSamples metrics = MetricSamples.Parse($"etcd_server_readiness {readiness}");
        Finding finding = Clusters.With(member => member with { Metrics = metrics }).OnlyFinding();
        Assert.Equal(Severity.Error, finding.Severity);
        Assert.Equal("member m2 has not become ready since its start, and rejects most calls", finding.Message);
    }

    [Fact]
    public void Members_OneIsCutOff_IsNotHealthy() =>
        Assert.StartsWith("member m2 does not follow the leader m1", Clusters.With(member => member with { LeaderId = 0 }).OnlyFinding().Message, StringComparison.Ordinal);

    [Fact]
    public void Members_OneClaimsToLeadFarAhead_TheOthersAreNotBlamed() =>
        Assert.Equal("m2", Clusters.With(member => member with { LeaderId = 2, Term = ulong.MaxValue, CommittedIndex = ulong.MaxValue }).OnlyFinding().Member);

    [Fact]
    public void Members_MetricsOfAnotherProgram_TellNothing()
    {
        MemberFacts member = MemberReader.With(new MemberFacts { Endpoint = "http://10.0.0.1" }, MetricSamples.Parse("up 1\nhuge 1e308\nhuge 1e308\nhuge NaN"));
        Assert.Equal((0ul, "", 0d), (member.Id, member.Version, member.Metrics.Sum("huge")));
    }

    [Fact]
    public void Members_OneIsFarBehind_SaysByHowMuch() =>
        Assert.Contains("is 8000 entries behind", Clusters.With(member => member with { AppliedIndex = 1000 }).OnlyFinding().Message, StringComparison.Ordinal);

    [Fact]
    public void Quorum_TwoOfThreeAreDown_ComesFirst()
    {
        ClusterFacts facts = Clusters.Healthy with { Members = [Clusters.Member(1) with { LeaderId = 0 }, Clusters.Dead(Clusters.Member(2)), Clusters.Dead(Clusters.Member(3))] };
        var diagnosis = Diagnosis.Of(facts, ["etcdctl"]);
        Assert.Equal("no quorum: 1 of 3 members answer and 2 are needed, so writes are refused (and 2 more)", diagnosis.Headline);
        Assert.Equal(("10.0.0.2 and 10.0.0.3", StartOrRecover), (diagnosis.Findings[0].Machine, diagnosis.Findings[0].Command));
    }

    [Fact]
    public void Quorum_TheMemberListNeedsALogin_DoesNotTakeTheOneMemberForAll()
    {
        ClusterFacts facts = Clusters.Healthy with { Members = [Clusters.Member(1) with { LeaderId = 0 }], Refusal = "timeout" };
        Assert.Equal(Start, Diagnosis.Of(facts, ["etcdctl"]).Findings[0].Command);
    }

    [Fact]
    public void Quorum_AllAnswerWithoutALeader_PointsAtPeerUrls() =>
        Assert.StartsWith("no leader: ", (Clusters.Healthy with { Members = [.. Clusters.Healthy.Members.Select(static member => member with { LeaderId = 0 })] }).OnlyFinding().Message, StringComparison.Ordinal);

    [Fact]
    public void Versions_OneIsOlder_SaysThatTheUpgradeIsNotFinished()
    {
        Finding finding = Clusters.With(static member => member with { Version = "3.5.16" }).OnlyFinding();
        Assert.Equal("member m2 runs etcd 3.5.16, others 3.7.1: the upgrade is not finished", finding.Message);
    }

    [Theory]
    [InlineData(null, "3.7.1+sharp.7.git20270109.0326.78a64f6a1")]
    [InlineData("3.7.1+sharp.9", "3.7.1+sharp.10")]
    [InlineData("3.7.1+sharp.8", "3.7.1+sharp.8.git20270109.0326.78a64f6a1")]
    public void Releases_OneIsOlder_SaysThatTheUpgradeIsNotFinished(string? older, string newer)
    {
        Diagnosis diagnosis = WithReleases(newer, older, newer);
        older ??= "sharp.7 or earlier";
        Assert.Equal($"member m2 runs {older}, others {newer}: the upgrade is not finished", Assert.Single(diagnosis.Findings).Message);
        Assert.Equal([$"{newer} m1,m3", $"{older} m2"], diagnosis.Releases.Select(static same => $"{same.Key} {string.Join(',', same)}"));
    }

    [Fact]
    public void Releases_EqualOrUnknown_AreHealthy() => Assert.Empty(WithReleases("3.7.1+sharp.8", "", "3.7.1+sharp.8").Findings);

    [Theory]
    [InlineData(90, "the clock of member m2 is 90 s fast")]
    [InlineData(-90, "the clock of member m2 is 89 s slow")]
    public void Clocks_OneIsWrong_SaysHowMuch(int seconds, string what) =>
        Assert.Equal(what, Clusters.With(member => member with { ClockAhead = TimeSpan.FromSeconds(seconds) }).OnlyFinding().Message);

    [Fact]
    public void Clocks_AllMembersAgree_TheWrongOneIsHere()
    {
        ClusterFacts facts = Clusters.Healthy with { Members = [.. Clusters.Healthy.Members.Select(static member => member with { ClockAhead = TimeSpan.FromMinutes(1) })] };
        Assert.Equal("the clock of this machine is 60 s slow", facts.OnlyFinding().Message);
    }

    [Fact]
    public void Disk_SlowSyncs_SaysHowSlow()
    {
        Finding finding = Clusters.WithMetrics("""
            etcd_disk_wal_fsync_duration_seconds_bucket{le="0.128"} 900
            etcd_disk_wal_fsync_duration_seconds_bucket{le="0.256"} 1000
            etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 1000
            etcd_disk_wal_fsync_duration_seconds_count 1000
            """).OnlyFinding();
        Assert.Equal(("disk", Severity.Warning), (finding.Check, finding.Severity));
        Assert.Contains("takes 243 ms", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Disk_Full_IsAnError() =>
        Assert.Equal("the disk of member m2 is full: it refuses writes until there is room", Clusters.WithMetrics("etcd_disk_backend_out_of_space 1").OnlyFinding().Message);

    [Fact]
    public void Quota_NearlyFull_CompactsAndDefragments()
    {
        ClusterFacts facts = Clusters.With(static member => member with
        {
            DatabaseBytes = 1900L << 20,
            DatabaseInUseBytes = 1900L << 20,
            Metrics = MetricSamples.Parse("etcd_debugging_mvcc_current_revision 500\netcd_debugging_mvcc_compact_revision 20"),
        });
        Finding finding = facts.OnlyFinding();
        Assert.Equal("the database of member m2 fills 92 % of its quota (1.9 GiB of 2.0 GiB); when it is full, writes are refused", finding.Message);
        Assert.StartsWith("etcdctl --endpoints=http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379 --command-timeout=10m compaction --physical 500 && etcdctl --endpoints=http://10.0.0.1:2379 --command-timeout=10m defrag && ", finding.Command, StringComparison.Ordinal);
    }

    [Fact]
    public void Quota_OurMember_CountsTheSpaceInUse()
    {
        ClusterFacts facts = Clusters.With(static member => member with { QuotaBytes = 45 << 20, Metrics = MetricSamples.Parse("etcd_disk_backend_near_quota 1") });
        Assert.Contains("88 % of its quota (40 MiB of 45 MiB)", facts.OnlyFinding().Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Fragmentation_HalfIsFree_DefragmentsThatMember()
    {
        Finding finding = Clusters.With(static member => member with { DatabaseBytes = 500 << 20 }).OnlyFinding();
        Assert.Equal(("fragmentation", "etcdctl --endpoints=http://10.0.0.2:2379 --command-timeout=10m defrag"), (finding.Check, finding.Command));
    }

    [Fact]
    public void Alarms_NoSpace_EndsWithDisarming()
    {
        Finding finding = (Clusters.Healthy with { Alarms = [new AlarmMember { MemberID = 2, Alarm = AlarmType.Nospace }] }).OnlyFinding();
        Assert.Equal(Severity.Error, finding.Severity);
        Assert.EndsWith(" alarm disarm", finding.Command, StringComparison.Ordinal);
        Assert.Contains("--quota-backend-bytes", finding.Fix, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData($"{AtTheOthers} member remove 2 && {AtTheOthers} alarm disarm", 2)]
    [InlineData($"{AtTheOthers} member remove 2", 2, 3)]
    [InlineData(" alarm disarm", 9)]
    [InlineData(" alarm list", 9, 2)]
    [InlineData(" endpoint hashkv --cluster", 0)]
    public void Alarms_Corrupt_AreDisarmedWhenNoDamagedMemberIsLeft(string command, params int[] members)
    {
        ClusterFacts facts = Clusters.Healthy with { Alarms = [.. members.Select(static id => new AlarmMember { MemberID = (ulong)id, Alarm = AlarmType.Corrupt })] };
        Assert.EndsWith(command, Diagnosis.Of(facts, ["etcdctl"]).Findings[0].Command, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-2, Severity.Error, "expired on 2026-05-30")]
    [InlineData(10, Severity.Warning, "expires on 2026-06-11, in 10 days")]
    public void Certificates_EndSoonOrHaveEnded_SaysWhen(int days, Severity severity, string when)
    {
        var certificate = new CertificateFacts("client own", "m2.example", Clusters.Now.AddDays(days));
        Finding finding = Clusters.With(member => member with { Certificate = certificate }).OnlyFinding();
        Assert.Equal(severity, finding.Severity);
        Assert.EndsWith(when, finding.Message, StringComparison.Ordinal);
        Assert.Equal(days < 0 ? certificate.NotAfter : null, finding.Since);
    }

    [Fact]
    public void Certificates_OnesThatOnlyMetricsKnow_AreCheckedToo()
    {
        long end = Clusters.Now.AddDays(3).ToUnixTimeSeconds();
        Finding finding = Clusters.WithMetrics($$"""etcd_tls_certificate_not_after_seconds{side="peer",kind="ca",subject="CN=a \"b\", O=c",serial="1"} {{end}}""").OnlyFinding();
        Assert.Contains("""the certificate "CN=a "b", O=c" (peer ca)""", finding.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Certificates_ListedAndShown_AreOneFinding()
    {
        DateTimeOffset end = Clusters.Now.AddDays(3);
        var listed = MetricSamples.Parse($$"""etcd_tls_certificate_not_after_seconds{side="client",kind="own",subject="CN=m2"} {{end.ToUnixTimeSeconds()}}""");
        Assert.Equal("certificates", Clusters.With(member => member with { Metrics = listed, Certificate = new CertificateFacts("client own", "m2", end) }).OnlyFinding().Check);
    }

    [Fact]
    public void Leases_OneIsOverdue_IsRevoked()
    {
        Finding finding = (Clusters.Healthy with { OverdueLeases = [(0x1234, 60)] }).OnlyFinding();
        Assert.EndsWith(" lease revoke 0000000000001234", finding.Command, StringComparison.Ordinal);
        Assert.Equal(Clusters.Now.AddMinutes(-1), finding.Since);
    }

    [Fact]
    public void Watchers_SomeLag_ShowsTheirConnections() =>
        Assert.Equal("ss --tcp --numeric --processes state established '( sport = :2379 )'", Clusters.WithMetrics("etcd_debugging_mvcc_slow_watcher_total 7").OnlyFinding().Command);

    [Fact, OnlyOn(OsKind.Unix, "single quotes")]
    public void Command_MemberWithAnOddUrl_IsQuotedForTheShell() =>
        Assert.Equal("etcdctl '--endpoints=http://x;reboot' --command-timeout=10m defrag", Clusters.With(static member => member with { Endpoint = "http://x;reboot", DatabaseBytes = 500 << 20 }).OnlyFinding().Command);

    [Fact]
    public void History_FindingStays_KeepsTheTimeOfTheFirstLook()
    {
        var history = new FindingHistory();
        var ill = Diagnosis.Of(Clusters.With(Clusters.Dead), ["etcdctl"]);
        history.Date(ill, Clusters.Now);
        Assert.Equal(Clusters.Now, history.Date(ill, Clusters.Now.AddMinutes(5)).Findings[0].Since);
        history.Date(Diagnosis.Of(Clusters.Healthy, ["etcdctl"]), Clusters.Now.AddMinutes(6));
        Assert.Equal(Clusters.Now.AddMinutes(7), history.Date(ill, Clusters.Now.AddMinutes(7)).Findings[0].Since);
    }

    /// <param name="releases">Of each member; null for one that lacks the metric.</param>
    private static Diagnosis WithReleases(params string?[] releases)
    {
        IEnumerable<MemberFacts> members = Clusters.Healthy.Members.Zip(releases, static (member, release) => member with
        {
            Metrics = MetricSamples.Parse(
                "etcd_disk_backend_near_quota 0\n" + (release is null ? "" : $"etcd_server_release_info{{release=\"{release}\"}} 1\n")),
        });
        return Diagnosis.Of(Clusters.Healthy with { Members = [.. members] }, ["etcdctl"]);
    }
}
